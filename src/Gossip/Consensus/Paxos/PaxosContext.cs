using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>The state that the parts of an <see cref="PaxosEngine"/> share: the node's three roles, its register, and the other members.</summary>
internal sealed class PaxosContext : IClientNetwork
{
    public PaxosContext(PaxosSetup setup, PaxosOutbox outbox, Acceptor acceptor)
    {
        Setup = setup;
        Outbox = outbox;
        Acceptor = acceptor;
        Random = new SeededRandom(setup.RandomSeed);
        Proposer = new Proposer(setup.Self, setup.ProposerTiming, new SeededRandom(Random.NextUInt64()), ProposerOutbox, setup.Maintenance, acceptor);
        Client = new RegisterClient(
            setup.Self, setup.ClientTiming, new SeededRandom(Random.NextUInt64()), ClientOutbox, setup.Answerer is null ? null : acceptor, this);
        Selection = new VoterSelection(setup);
        FirstVote = new BootstrapVote(setup);
    }

    public PaxosSetup Setup { get; }

    public PaxosOutbox Outbox { get; }

    public SeededRandom Random { get; }

    public Acceptor Acceptor { get; }

    public Proposer Proposer { get; }

    public ProposerOutbox ProposerOutbox { get; } = new();

    public RegisterClient Client { get; }

    public ClientOutbox ClientOutbox { get; } = new();

    public Dictionary<NodeId, PaxosPeer> Peers { get; } = [];

    public VoterSelection Selection { get; }

    /// <summary>The vote on the cluster's first register.</summary>
    public BootstrapVote FirstVote { get; }

    /// <summary>The platform's list of all nodes, if the node's mode has one.</summary>
    public NodeListMatcher? Listing => field ??= Setup.Bootstrap.Mode.Proof == LossProof.Unlisted ? new(this) : null;

    /// <summary>When this node learned of the current voters.</summary>
    public Instant EpochKnownSince { get; set; }

    /// <summary>The time of the engine's next periodic check.</summary>
    public Instant NextCheck { get; set; }

    /// <summary>The identity of the register that this node uses. None until the node knows a register. Only <see cref="EpochFollower"/> sets it.</summary>
    public HistoryId HistoryId { get; set; }

    /// <summary>The current voters. Null until the node knows a register.</summary>
    public Configuration? Configuration => Client.Configuration;

    /// <summary>The latest value that this node knows to be chosen (accepted by a majority).</summary>
    public RegisterValue? Known => Later(Client.Known, Proposer.Chosen);

    public bool IsLeading => Proposer.IsLeading && Proposer.Register.Epoch > 0;

    public bool IsVoter => Configuration?.Contains(Setup.Acceptor) == true;

    /// <summary>Whether a node that may vote has a data directory: this one, or a member, even an absent one.</summary>
    public bool UsesDisks => Setup.MayVoteOnDisk || Peers.Values.Any(static peer => peer.MayVoteOnDisk);

    public bool HasStorageFailed => Selection.HasStorageFailed;

    /// <inheritdoc cref="PlatformListState.Barred"/>
    public bool IsBarred => Selection.PlatformListState == PlatformListState.Barred;

    /// <summary>Whether the voters include this node under an earlier replica id.</summary>
    public bool HasLostVoterStorage => !IsVoter && Configuration?.HasVoterOn(Setup.Acceptor.Node) == true;

    /// <inheritdoc cref="PaxosAnnouncement.IsDamaged"/>
    public bool IsDamaged => Setup.ReplacesDamagedStorage && HasLostVoterStorage;

    /// <summary>Whether this node should keep a copy of the register, because another node is its only voter.</summary>
    public bool IsStandby => MayKeepCopy && Configuration is { Acceptors: [var voter] } && voter.Node != Setup.Self.Id;

    /// <summary>Whether nodes that are not voters should keep copies too, because the register could otherwise end with the voters' processes.</summary>
    public bool NeedsSpareCopies => MayKeepCopy && !HistoryId.IsNone && AreCopiesAtRisk;

    /// <summary>Whether most voters are present, which suffices to replace a voter. Unlike <see cref="IsQuorate"/>, it counts those that are leaving.</summary>
    public bool IsMajorityPresent => Configuration is { } configuration
        && configuration.Acceptors.Count(voter => voter == Setup.Acceptor || AnnouncementOf(voter) is not null) >= configuration.Majority;

    /// <summary>Whether this node is among the nine that keep a copy: the voters, and then those with the lowest ids.</summary>
    public bool KeepsCopy => IsVoter || Peers.Values.Count(KeepsCopyBeforeThisNode) < VoterPolicy.LargeCluster;

    /// <summary>Whether this node's acceptor votes for a successor of the node's register.</summary>
    public bool VotesForSuccessor =>
        Acceptor.Value?.Configuration.Epoch == 0 && !HistoryId.IsNone && Acceptor.Register.Id == SuccessorListId(HistoryId.Incarnation);

    /// <summary>
    /// Whether this node's acceptor has stopped voting in the node's register, because it votes to create a successor, or already belongs to one.
    /// </summary>
    public bool HasLeftRegister
    {
        get
        {
            if (HistoryId.IsNone || Acceptor.Value is not { } held)
            {
                return false;
            }

            if (held.Configuration.Epoch == 0)
            {
                return VotesForSuccessor || Acceptor.PreviousValue?.HistoryId.Incarnation == HistoryId.Incarnation;
            }

            return held.HistoryId.Succeeds(HistoryId);
        }
    }

    /// <summary>Whether a majority of the voters is present and serves this node's register.</summary>
    public bool IsQuorate =>
        Configuration is { } configuration && !HistoryId.IsNone
            && QuorumLoss.IsQuorate(configuration, HistoryId, self: CanVote ? Setup.Acceptor : default, Peers);

    private bool CanVote => !HasStorageFailed && !IsBarred && !HasLeftRegister;

    private bool MayKeepCopy => Setup.OffersVote && Client.Register.Epoch > 0;

    private bool AreCopiesAtRisk => Configuration!.Acceptors.Any(UnlistedVoters.MayBeGivenUp) || (!IsMajorityPresent && HasVolatileCandidate);

    private bool HasVolatileCandidate =>
        !Setup.IsDurable || Peers.Values.Any(static peer => peer is { IsPresent: true, Announcement: { IsDurable: false, IsObserver: false } });

    public bool IsPresent(NodeId node) => node == Setup.Self.Id || IsPeerPresent(node);

    public bool IsPeerPresent(NodeId node) => Peers.GetValueOrDefault(node) is { IsPresent: true };

    public bool IsReceivingFrom(NodeId node) => Setup.IsReceivingFrom(node);

    /// <summary>Gets the announcement that a voter's node announces by gossip. Returns null if the node is absent or has a different replica id.</summary>
    public PaxosAnnouncement? AnnouncementOf(AcceptorId voter) =>
        Peers.GetValueOrDefault(voter.Node) is { IsPresent: true, Announcement: { } announcement } && announcement.ReplicaId == voter.ReplicaId
            ? announcement
            : null;

    public Guid SuccessorListId(Guid parent) => BootstrapVote.ListOf(Setup, parent)?.Id ?? Guid.Empty;

    /// <summary>Makes the next periodic check run at this time at the latest.</summary>
    public void CheckBy(Instant time) => NextCheck = Instant.Min(NextCheck, time);

    public void Report(PaxosEventKind kind, string text) => Outbox.Events.Add(new PaxosEvent(kind, text));

    /// <summary>Writes a record of the acceptor that no request has caused.</summary>
    public void Persist(AcceptorRecord? record) =>
        Outbox.Replies.Add(new DurableReply(default, null, record, record is null ? null : Acceptor.CreateCheckpoint()));

    private static RegisterValue? Later(RegisterValue? one, RegisterValue? other)
    {
        if (one is null || other is null)
        {
            return one ?? other;
        }

        var isOtherLater = (other.HistoryId.Ordinal, other.Position.Revision).CompareTo((one.HistoryId.Ordinal, one.Position.Revision)) > 0;
        return isOtherLater ? other : one;
    }

    private bool KeepsCopyBeforeThisNode(PaxosPeer peer) =>
        peer is { IsPresent: true, Announcement.OffersVote: true } && (Configuration!.HasVoterOn(peer.Id) || peer.Id.CompareTo(Setup.Self.Id) < 0);
}
