using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Follows the register from epoch to epoch, and decides when the node switches to another register. An epoch is the period in which one list of voters
/// applies. To follow an epoch is to make it the one that this node's proposer and client use. Pure (no I/O or clocks).
/// </summary>
/// <param name="context">The engine's shared state.</param>
/// <param name="monitor">The monitor of the voters, which starts over in each epoch.</param>
/// <param name="handle">Passes a request to this node's acceptor.</param>
/// <param name="switching">Called before the node switches to another register.</param>
internal sealed class EpochFollower(PaxosContext context, VoterMonitor monitor, AcceptorHandler handle, Action switching)
{
    private readonly HashSet<Guid> _reportedRivals = [];
    private RegisterId _followedEpoch;
    private Configuration? _recordedConfiguration;
    private bool _hasSeenMembers;

    /// <summary>For the lock store: the one that this node had when its table gave way.</summary>
    private HistoryId _abandoned;

    public TableConflictRule Contest { get; } = new(context);

    /// <summary>How often this node has left a register that it could have gone on with.</summary>
    public int Concessions { get; private set; }

    private bool HasNoCopy => context.Known is null && context.Acceptor is { Value: null, PreviousValue: null };

    private bool IsAbandoned => !_abandoned.IsNone && _abandoned.Incarnation == context.HistoryId.Incarnation;

    /// <summary>
    /// Joins the register that <see cref="PaxosSetup.Origin"/> names, unless the acceptor already knows a register. If this node is one of the first
    /// voters, it installs the initial value, which is the same on all of them.
    /// </summary>
    public void JoinOrigin(Instant now)
    {
        if (context.Setup.Origin is not { } origin || !context.HistoryId.IsNone)
        {
            return;
        }

        if (origin.HasInitialVoters && origin.Configuration.Contains(context.Setup.Acceptor))
        {
            var first = origin.CreateInitialValue(context.Setup.Format.Empty);
            context.Persist(handle(new InstallRequest(Ballot.None, first) { Register = first.GetRegisterId(default), To = context.Setup.Acceptor }, out _));
            FollowAcceptor(now);
        }

        Follow(now, origin.HistoryId, origin.Configuration, source: null);
    }

    /// <summary>Follows the epoch that this node's own acceptor has recorded.</summary>
    public void FollowAcceptor(Instant now)
    {
        if (context.Acceptor.FollowedRegister is { } followed)
        {
            Follow(now, followed.HistoryId, followed.Configuration, source: null); // this node uses that register without voting in it
        }
        else if (context.Acceptor.PreviousValue is { } before)
        {
            Follow(now, before.HistoryId, before.Configuration, source: null); // the acceptor votes for a successor that does not exist yet
        }

        if (context.Acceptor.Value is not { } value)
        {
            return;
        }

        if (value.Configuration.Epoch > 0)
        {
            Follow(now, value.HistoryId, value.Configuration, source: null);
        }
        else if (context.HistoryId.IsNone || context.HasLeftRegister)
        {
            context.Proposer.Follow(now, context.Acceptor.Register, value.Configuration, null);
        }
    }

    /// <summary>Follows the epochs that the members announce. Absent members come last, because their register may be gone.</summary>
    public void FollowPeers(Instant now)
    {
        foreach (var peer in context.Peers.Values.OrderByDescending(static peer => peer.IsPresent))
        {
            if (peer.Announcement is { Configuration: { } configuration } announcement)
            {
                Follow(now, announcement.HistoryId, configuration, peer);
            }
        }

        _hasSeenMembers = true;
    }

    /// <summary>Makes the lock store give way as soon as a member has another, because the table has given way.</summary>
    public void Abandon() => _abandoned = context.HistoryId;

    /// <summary>Follows an epoch, if it is a later epoch of this node's register, or belongs to a register that this node may switch to.</summary>
    public void Follow(Instant now, HistoryId historyId, Configuration configuration, PaxosPeer? source)
    {
        if (historyId.IsNone)
        {
            return;
        }

        var isFirst = context.HistoryId.IsNone;
        var isOtherRegister = !isFirst && historyId.Incarnation != context.HistoryId.Incarnation;
        if (isOtherRegister && !TryPrepareSwitch(historyId, configuration, source))
        {
            return;
        }

        if (!isFirst && !isOtherRegister && configuration.Epoch <= context.Client.Register.Epoch)
        {
            return;
        }

        if (isOtherRegister && context.Acceptor.Leave(historyId, configuration) is { } record)
        {
            context.Persist(record);
        }

        context.HistoryId = historyId;
        OnEpochChanged(now, new RegisterId(historyId.Incarnation, configuration.Epoch), configuration);
        if (isFirst || isOtherRegister)
        {
            context.Report(PaxosEventKind.Joined, historyId.ToString());
        }
    }

    /// <summary>
    /// Handles a voter that lost its storage before the first epoch of a new register opened. The register already exists and no second one may be created, so
    /// this node follows it anyway. If the register has lost its majority, a successor then replaces it.
    /// </summary>
    public void FollowLostRegister(Instant now, AcceptorId lost)
    {
        if (context.HistoryId.IsNone && context.Proposer.OpeningValue is { } opening && opening.Configuration.Contains(lost))
        {
            Follow(now, opening.HistoryId, opening.Configuration, source: null);
        }
    }

    /// <summary>Makes this node's acceptor a voter of a bootstrap list. Returns false if the acceptor refuses.</summary>
    public bool TryBind(Instant now, BootstrapList list, AcceptorId voter, HistoryId lost)
    {
        if (context.Acceptor.Bind(list.Id, voter, RegisterValue.CreateInitial(list.Configuration, context.Setup.Format.Empty), lost) is not { } record)
        {
            return false;
        }

        context.Persist(record);
        FollowAcceptor(now);
        context.NextCheck = now;
        return true;
    }

    /// <summary>
    /// Records the register in the storage, even if this node does not vote. Gossip forgets the register when all members restart, but durable storage keeps
    /// it.
    /// </summary>
    public void RecordRegister()
    {
        if (context.Setup.IsDurable && !context.HistoryId.IsNone && !ReferenceEquals(_recordedConfiguration, context.Configuration))
        {
            _recordedConfiguration = context.Configuration;
            if (context.Acceptor.Join(context.HistoryId, context.Configuration!) is { } record)
            {
                context.Persist(record);
            }
        }
    }

    /// <summary>
    /// Brings the proposer and the client to the same epoch, because either may learn of a later one first. The exception is a proposer that has returned to
    /// a sealed (finished) epoch in order to open the next one again: it stays in the sealed epoch.
    /// </summary>
    public void Synchronize(Instant now)
    {
        if (context.Known is { } known && known.HistoryId.Incarnation == context.HistoryId.Incarnation)
        {
            context.HistoryId = known.HistoryId; // a configuration alone does not name the predecessor
        }
        else if (context.Known is { Configuration.Epoch: > 0 } next && next.HistoryId.Parent == context.HistoryId.Incarnation && !context.HistoryId.IsNone)
        {
            Follow(now, next.HistoryId, next.Configuration, source: null); // this node created the successor
        }

        if (context.Proposer.Configuration is { } proposerConfiguration && IsLater(context.Proposer.Register))
        {
            OnEpochChanged(now, context.Proposer.Register, proposerConfiguration);
        }
        else if (context.Client.Configuration is { } clientConfiguration && IsLater(context.Client.Register))
        {
            OnEpochChanged(now, context.Client.Register, clientConfiguration);
        }

        if (context.HistoryId.IsNone && _followedEpoch.Epoch > 0)
        {
            context.HistoryId = new HistoryId(_followedEpoch.Id, Guid.Empty, 0);
            context.Report(PaxosEventKind.Joined, context.HistoryId.ToString());
        }
    }

    /// <summary>
    /// Whether this node accepts an install request. A peer cannot make this node leave a register that has a majority, or return to a register that it left
    /// to vote for a successor.
    /// </summary>
    public bool MayInstall(RegisterValue value, NodeId from)
    {
        if (MayStage(value.HistoryId))
        {
            return true;
        }

        var isOtherRegister = value.HistoryId.Incarnation != context.HistoryId.Incarnation;
        return isOtherRegister && TryPrepareSwitch(value.HistoryId, value.Configuration, context.Peers.GetValueOrDefault(from));
    }

    /// <summary>Whether this node would vote in a register.</summary>
    public bool MayStage(HistoryId historyId) => historyId.Incarnation == context.HistoryId.Incarnation ? !context.VotesForSuccessor : WouldFollow(historyId);

    private void OnEpochChanged(Instant now, RegisterId register, Configuration configuration)
    {
        _followedEpoch = register;
        context.EpochKnownSince = now;
        context.Proposer.Follow(now, register, configuration, null);
        context.Client.Follow(now, register, configuration);
        monitor.OnEpochChanged();
        context.Report(PaxosEventKind.EpochChanged, AcceptorId.Describe(configuration.Acceptors));
    }

    private bool IsLater(RegisterId register) =>
        register.Epoch > _followedEpoch.Epoch && (_followedEpoch.Id == Guid.Empty || register.Id == _followedEpoch.Id);

    /// <summary>
    /// Decides whether to switch to another register. A node stays with its register while that register has a majority. Otherwise it switches to a
    /// successor, or to an unrelated register if <see cref="WouldAdopt"/> allows it. <see cref="WouldGiveWay"/> and
    /// <see cref="WouldLoseContest"/> are the exceptions. Two successors of one register never merge.
    /// </summary>
    /// <returns>True if the node should switch. In that case, this method has logged and announced the switch.</returns>
    private bool TryPrepareSwitch(HistoryId historyId, Configuration configuration, PaxosPeer? source)
    {
        var succeeds = historyId.Succeeds(context.HistoryId);
        var losesContest = WouldLoseContest(historyId, configuration, source);
        var concedes = losesContest || WouldGiveWay(historyId, source);
        if (concedes || WouldFollow(historyId) || WouldAdopt(historyId, configuration) || WouldCatchUp(historyId, source))
        {
            var kind = (succeeds, losesContest) switch
            {
                (true, _) => PaxosEventKind.Superseded,
                (_, true) => PaxosEventKind.GaveWay,
                _ => PaxosEventKind.Adopted,
            };
            context.Report(kind, $"its id has changed from {context.HistoryId} to {historyId}");
            Concessions += concedes ? 1 : 0;
            Contest.OnSwitched();
            switching();
            return true;
        }

        var isOlder = historyId.Ordinal < context.HistoryId.Ordinal || historyId.Incarnation == context.HistoryId.Parent;
        var awaitsContest = !succeeds && context.Setup.IsBeyondLoopback && !context.UsesDisks; // the health check reports it meanwhile
        if (!isOlder && !awaitsContest && _reportedRivals.Add(historyId.Incarnation))
        {
            var isSibling = historyId.Parent == context.HistoryId.Parent && historyId.Parent != Guid.Empty;
            context.Report(
                succeeds || isSibling ? PaxosEventKind.RivalSuccessor : PaxosEventKind.ForeignCluster,
                $"{source?.ToString() ?? "this node's storage"} has {historyId}, and this node has {context.HistoryId}");
        }

        return false;
    }

    private bool WouldFollow(HistoryId historyId) => historyId.Succeeds(context.HistoryId) && !context.IsQuorate;

    /// <summary>
    /// Whether this node starts as the only voter, and learns from a running member that it was given up. It is a majority by itself, so it would serve
    /// its old data beside the successor. Later it stays, because its own callers may then depend on that data. The lock store leaves that
    /// decision to the table.
    /// </summary>
    private bool WouldGiveWay(HistoryId historyId, PaxosPeer? source) => (!_hasSeenMembers || IsAbandoned)
        && source is { IsPresent: true } && context.Configuration is { Acceptors: [_] } && historyId.Succeeds(context.HistoryId);

    /// <summary>Whether this node would leave a register without data directories for an unrelated one. The lock store follows the table in that too.</summary>
    private bool WouldLoseContest(HistoryId historyId, Configuration configuration, PaxosPeer? source)
    {
        var isUnrelated = !historyId.Succeeds(context.HistoryId) && !context.HistoryId.Succeeds(historyId);
        return isUnrelated && source is { IsPresent: true } && ((IsAbandoned && !context.UsesDisks) || Contest.IsLostTo(historyId, configuration));
    }

    /// <summary>
    /// Whether this node would skip several successions. A new node can learn a register from the last announcement of a member that died long ago. It must not
    /// wait for a majority of the current register, because it may be the node that has to create the next one.
    /// </summary>
    private bool WouldCatchUp(HistoryId historyId, PaxosPeer? source)
    {
        var isFarAhead = source is { IsPresent: true } && historyId.Ordinal > context.HistoryId.Ordinal + 1L;
        var isNewMember = HasNoCopy && !context.Setup.IsClient;
        return isFarAhead && isNewMember && !context.IsQuorate;
    }

    /// <summary>
    /// Whether this node would adopt a register that is not a successor of its own. The other register must have a majority, and this node's register
    /// must have none. This node must also have no data to lose: it is a client, or it knows its register by gossip only.
    /// </summary>
    private bool WouldAdopt(HistoryId historyId, Configuration configuration)
    {
        var hasNothingToLose = context.Setup.IsClient || HasNoCopy;
        return hasNothingToLose && !context.IsQuorate && QuorumLoss.IsQuorate(configuration, historyId, self: default, context.Peers);
    }
}
