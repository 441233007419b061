using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Assesses the voters from their replies and from the announcements that they announce by gossip, and chooses the next voters. Every voter runs this
/// selection, but only the coordinator applies the result. Pure (no I/O or clocks).
/// </summary>
internal sealed class VoterSelection(PaxosSetup setup)
{
    private readonly VoterHealth _health = new();

    public DepartureTracker DepartureTracker { get; } = new(setup.VoterTiming, setup.LeftVoters);

    /// <summary>Whether the node is about to stop, and should be replaced as a voter.</summary>
    public bool IsLeaving { get; set; }

    /// <inheritdoc cref="PaxosPeer.HasAnnouncedStop"/>
    public bool HasAnnouncedStop { get; set; }

    /// <summary>Whether the storage of this node failed, so that it does not vote.</summary>
    public bool HasStorageFailed { get; set; }

    public PlatformListState PlatformListState { get; set; }

    /// <summary>Whether this node does not vote by intent, and not because of a failure.</summary>
    public bool HasWithdrawn => IsLeaving || !setup.OffersVote || PlatformListState == PlatformListState.Withdrawn;

    public bool OffersVote => !HasWithdrawn && !HasStorageFailed && PlatformListState != PlatformListState.Barred;

    /// <summary>Gets the number of voters below which no stop reduces them. Nodes with disks keep their votes unless one of them stays.</summary>
    public int GetMinVoters(Configuration voters, IReadOnlyDictionary<NodeId, PaxosPeer> peers)
    {
        if (DoAllDisksStop(voters, peers))
        {
            return VoterPolicy.ThreeVoters;
        }

        // An operator has gone below the minimum, on the way to one node.
        return voters.Acceptors.Length < setup.MinVoters ? 1 : setup.MinVoters;
    }

    /// <summary>Handles an acceptor whose node has restarted with a different replica id.</summary>
    public void OnLost(AcceptorId voter) => _health.SetLost(voter);

    /// <summary>Handles a node that has opened the storage of an acceptor. It may have run without it before, for example on an unmounted volume.</summary>
    public void OnStorageOpened(AcceptorId acceptor) => _health.SetFound(acceptor);

    /// <inheritdoc cref="VoterHealth.GetAbsence"/>
    public TimeSpan GetAbsence(AcceptorId voter, Instant now) => _health.GetAbsence(voter, now);

    /// <summary>Chooses the next voters. Returns null if the current voters should stay, or if there is no better choice at present.</summary>
    public ImmutableArray<AcceptorId>? Choose(
        Instant now,
        Configuration configuration,
        PaxosAnnouncement ownAnnouncement,
        IReadOnlyDictionary<NodeId, PaxosPeer> peers,
        BootstrapList? bootstrapNodes,
        AcceptorResponses responses)
    {
        var preferred = setup.PreferredVoters?.Invoke();
        var candidates = FindCandidates(configuration, ownAnnouncement, peers, bootstrapNodes, preferred);
        var answering = candidates.FindAll(candidate => !responses.IsSilent(candidate.Acceptor, now, setup.VoterTiming.SilenceTimeout));
        candidates.RemoveAll(candidate => configuration.Contains(candidate.Acceptor) && !answering.Contains(candidate));
        var hasSpare = answering.Exists(candidate => candidate.IsDurable && !configuration.HasVoterOn(candidate.Acceptor.Node));
        foreach (var voter in configuration.Acceptors)
        {
            UpdateHealth(now, voter, peers, responses.IsSilent(voter, now, setup.VoterTiming.SilenceTimeout), hasSpare);
        }

        var states = _health.GetStates(configuration, now);
        var self = HasWithdrawn ? default : setup.Acceptor.Node;
        var onlyDisksVote = HasVoterOnDisk(configuration, peers) || answering.Exists(static candidate => candidate.IsDurable);
        if (onlyDisksVote)
        {
            // A vote in memory would let a write be acknowledged on fewer disks.
            RemoveCandidates(static candidate => !candidate.IsDurable);
            foreach (var voter in configuration.Acceptors.Where(voter => IsOnDisk(voter, peers) == false))
            {
                states[voter] = VoterState.Departed;
            }

            self = setup.IsDurable ? self : default;
        }

        if (states.ContainsValue(VoterState.Departed))
        {
            // A voter that meant to stop with its vote would ignore the change, which would then never complete.
            var stopping = configuration.Acceptors.Where(voter => AnnouncementOf(voter) is { IsStopping: true, IsDurable: true }).ToList();
            stopping.ForEach(voter => states[voter] = VoterState.Departed);
            RemoveCandidates(candidate => stopping.Contains(candidate.Acceptor));
        }

        RemoveCandidates(FindSparesThatMustWait(configuration, states, peers));
        var counted = onlyDisksVote ? peers.Where(static peer => peer.Value.Announcement is not { IsDurable: false }).ToDictionary() : peers;
        var remaining = DepartureTracker.CountRemaining(now, states, counted, self);
        if (preferred?.Acceptors.Length is { } size and <= VoterPolicy.ThreeVoters && answering.Count(static candidate => candidate.IsPreferred) == size)
        {
            remaining = Math.Min(remaining ?? size, size); // the other register has seen a departure that this one may have missed
        }

        var rules = new VoterRules(Spreads: setup.PreferredVoters is null, GetMinVoters(configuration, peers), onlyDisksVote && setup.IsBeyondLoopback);
        foreach (var voter in configuration.Acceptors.Where(voter => rules.MinVoters > 1 && states[voter] == VoterState.Departed))
        {
            states[voter] = MayReturn(now, voter, peers) ? VoterState.Stopped : VoterState.Departed;
        }

        if (VoterPolicy.Decide(configuration, states, answering, remaining, rules) is { } next)
        {
            return next;
        }

        // With no other change to make, a candidate that did not answer is tried again. That is harmless, because writes go on during the attempt.
        return answering.Count < candidates.Count ? VoterPolicy.Decide(configuration, states, candidates, remaining, rules) : null;

        void RemoveCandidates(Predicate<VoterCandidate> unfit) => Array.ForEach([candidates, answering], list => list.RemoveAll(unfit));

        PaxosAnnouncement? AnnouncementOf(AcceptorId voter) => voter == setup.Acceptor ? ownAnnouncement : peers.GetValueOrDefault(voter.Node)?.Announcement;
    }

    private Predicate<VoterCandidate> FindSparesThatMustWait(
        Configuration voters, Dictionary<AcceptorId, VoterState> states, IReadOnlyDictionary<NodeId, PaxosPeer> peers)
    {
        if (voters.Acceptors is [var only] && states[only] == VoterState.Serving)
        {
            // Two voters need each other, so a start that fails would take the working machine down.
            return spare => peers.GetValueOrDefault(spare.Acceptor.Node) is { IsStarting: true };
        }

        if (voters.Acceptors.Length >= VoterPolicy.ThreeVoters && DoAllDisksStop(voters, peers))
        {
            // A spare that stops too must not give its machine a further vote. The next start would depend on that machine.
            return spare => !voters.Contains(spare.Acceptor)
                && voters.Acceptors.Any(voter => spare.SharesMachineWith(spare with { Acceptor = voter, Endpoint = AddressOf(voter.Node) }));
        }

        return static _ => false;

        NodeEndpoint AddressOf(NodeId node) => node == setup.Acceptor.Node ? setup.Address : peers.GetValueOrDefault(node)?.Address ?? default;
    }

    private bool DoAllDisksStop(Configuration voters, IReadOnlyDictionary<NodeId, PaxosPeer> peers)
    {
        var staysWithDisk = setup.MayVoteOnDisk && !HasAnnouncedStop;
        return setup.IsBeyondLoopback && HasVoterOnDisk(voters, peers) && !staysWithDisk && !peers.Values.Any(static peer => peer.StaysWithDisk);
    }

    private bool HasVoterOnDisk(Configuration voters, IReadOnlyDictionary<NodeId, PaxosPeer> peers) =>
        voters.Acceptors.Any(voter => IsOnDisk(voter, peers) == true);

    /// <summary>Whether a voter's storage is a disk. Null if that is unknown, as after its node has restarted with other storage.</summary>
    private bool? IsOnDisk(AcceptorId voter, IReadOnlyDictionary<NodeId, PaxosPeer> peers)
    {
        if (voter == setup.Acceptor)
        {
            return setup.IsDurable;
        }

        return peers.GetValueOrDefault(voter.Node)?.Announcement is { } announcement && announcement.ReplicaId == voter.ReplicaId
            ? announcement.IsDurable
            : null;
    }

    /// <summary>Whether a minimum applies to a departed voter, which must be able to return and vote.</summary>
    private bool MayReturn(Instant now, AcceptorId voter, IReadOnlyDictionary<NodeId, PaxosPeer> peers)
    {
        if (DepartureTracker.IsRemoved(voter.Node, now) || IsOnDisk(voter, peers) == false)
        {
            return false;
        }

        return voter.Node == setup.Acceptor.Node || peers.GetValueOrDefault(voter.Node)?.Announcement is null or { IsDurable: true, IsObserver: false };
    }

    private List<VoterCandidate> FindCandidates(
        Configuration configuration,
        PaxosAnnouncement ownAnnouncement,
        IReadOnlyDictionary<NodeId, PaxosPeer> peers,
        BootstrapList? bootstrapNodes,
        Configuration? preferred)
    {
        var candidates = peers.Values
            .Where(peer => peer is { IsPresent: true, Announcement.OffersVote: true })
            .Where(peer => peer.Announcement!.HistoryId.IsNone || peer.Announcement.HistoryId.Incarnation == ownAnnouncement.HistoryId.Incarnation)
            .Where(peer => IsEligible(peer.Id, peer.Announcement!))
            .Select(peer => CreateCandidate(peer.Id, peer.Announcement!) with { Endpoint = peer.Address })
            .ToList();
        if (OffersVote && IsEligible(setup.Acceptor.Node, ownAnnouncement))
        {
            candidates.Add(CreateCandidate(setup.Acceptor.Node, ownAnnouncement) with { Endpoint = setup.Address });
        }

        return candidates;

        // A stopping node ignores the request to become a voter. The change would wait for it, while the stopping voters run out of time.
        bool IsEligible(NodeId node, PaxosAnnouncement announcement) =>
            !announcement.IsStopping || configuration.Contains(new AcceptorId(node, announcement.ReplicaId));

        VoterCandidate CreateCandidate(NodeId node, PaxosAnnouncement announcement) => new(
            new AcceptorId(node, announcement.ReplicaId),
            announcement.Zone,
            announcement.BootstrapList == bootstrapNodes?.Id && announcement.BootstrapIndex >= 0,
            announcement.IsDurable,
            preferred?.HasVoterOn(node) == true);
    }

    private void UpdateHealth(Instant now, AcceptorId voter, IReadOnlyDictionary<NodeId, PaxosPeer> peers, bool isSilent, bool hasSpare)
    {
        var isOwnNode = voter.Node == setup.Acceptor.Node;
        var peer = peers.GetValueOrDefault(voter.Node);
        var isLost = isOwnNode ? voter != setup.Acceptor : peer?.Announcement is { } announcement && announcement.ReplicaId != voter.ReplicaId;
        if (isLost)
        {
            _health.SetLost(voter);
        }

        var offersVote = isOwnNode ? OffersVote : peer is { IsPresent: true, Announcement.OffersVote: true };
        if (offersVote && !isLost && !isSilent)
        {
            _health.SetServing(voter);
        }
        else if (DepartureTracker.IsRemoved(voter.Node, now))
        {
            _health.SetMissing(voter, now, TimeSpan.Zero, hasDeparted: true);
        }
        else if (isOwnNode)
        {
            _health.SetMissing(voter, now, TimeSpan.Zero, HasWithdrawn);
        }
        else if (hasSpare && peer is { Presence: PeerPresence.Left, Announcement.IsDurable: true })
        {
            _health.SetMissing(voter, now, TimeSpan.Zero, hasDeparted: false); // the spare node replaces it at once, and the number of voters stays
        }
        else
        {
            // Other nodes may not have seen the refused connection that makes a dead voter count as departed. To keep the voters of both registers
            // the same, the lock store leaves that decision to the table.
            var isKept = peer?.Presence == PeerPresence.Dead && setup.PreferredVoters?.Invoke()?.HasVoterOn(voter.Node) == true;
            _health.SetMissing(
                voter, now, GetTimeout(peer), peer is null ? DepartureTracker.HasLeftEarlier(voter.Node) : !isKept && DepartureTracker.HasDeparted(peer));
        }
    }

    /// <summary>
    /// Gets how long to wait for a voter that is not serving. A node with durable storage gets time even after a clean stop, because it may be restarting.
    /// </summary>
    private TimeSpan GetTimeout(PaxosPeer? peer) => peer switch
    {
        null or { Announcement: null } or { IsPresent: false, Announcement.IsDurable: true } => setup.VoterTiming.DurableTimeout,
        { Presence: PeerPresence.Dead } => setup.VoterTiming.VolatileTimeout,
        _ => TimeSpan.Zero,
    };
}
