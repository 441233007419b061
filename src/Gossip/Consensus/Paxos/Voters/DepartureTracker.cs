using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Tells nodes that have departed from nodes that have only failed. A node departs when it stops cleanly or gives up its vote, when it has provably ended
/// together with its storage, or when an operator removes it. Only a departure lowers the number of voters. Pure (no I/O or clocks).
/// </summary>
internal sealed class DepartureTracker(VoterTiming timing, IEnumerable<NodeId> leftVoters)
{
    /// <summary>The voters that had left before this node's last stop, and that it has not seen since.</summary>
    private readonly HashSet<NodeId> _leftEarlier = [.. leftVoters];

    private readonly Dictionary<NodeId, Instant> _removedUntil = [];

    /// <summary>
    /// The other nodes that may vote, now or after a failure. They are remembered, because a node that restarts has no announcement for a moment.
    /// </summary>
    private readonly HashSet<NodeId> _eligible = [];

    public static bool HasDeparted(PaxosPeer peer)
    {
        var hasWithdrawn = peer.Announcement is { OffersVote: false, HasFailed: false };
        var hasProvablyEnded = MayHaveEnded(peer) && peer.IsRefusing;
        return peer.Presence == PeerPresence.Left || hasWithdrawn || hasProvablyEnded;
    }

    /// <summary>Whether a refused connection would show that a member's storage is gone.</summary>
    public static bool NeedsProof(PaxosPeer peer) => MayHaveEnded(peer) && !peer.IsRefusing;

    public bool HasLeftEarlier(NodeId node) => _leftEarlier.Contains(node);

    /// <summary>Handles an operator's request to remove a voter.</summary>
    public void Remove(NodeId node, Instant now) => _removedUntil[node] = now + timing.RemovalTimeout;

    public bool IsRemoved(NodeId node, Instant now) => _removedUntil.TryGetValue(node, out var until) && now < until;

    /// <summary>Counts the nodes that may vote, now or after a failure. Returns null if no such node is known to have departed.</summary>
    /// <param name="now">The time.</param>
    /// <param name="voters">The current voters.</param>
    /// <param name="peers">The other members.</param>
    /// <param name="self">This node, or none if it has departed.</param>
    public int? CountRemaining(Instant now, IReadOnlyDictionary<AcceptorId, VoterState> voters, IReadOnlyDictionary<NodeId, PaxosPeer> peers, NodeId self)
    {
        foreach (var node in _removedUntil.Keys.Where(node => !IsRemoved(node, now)))
        {
            _removedUntil.Remove(node);
        }

        _leftEarlier.RemoveWhere(peers.ContainsKey);
        _eligible.UnionWith(peers.Values.Where(static peer => peer.Announcement is { IsObserver: false }).Select(static peer => peer.Id));
        _eligible.RemoveWhere(node => !peers.ContainsKey(node));
        if (!voters.Values.Contains(VoterState.Departed) && !_eligible.Any(node => HasDeparted(peers[node])))
        {
            return null;
        }

        var remaining = _eligible.Where(node => !HasDeparted(peers[node])).Append(self).Where(static node => !node.IsNone).ToHashSet();
        foreach (var (voter, state) in voters)
        {
            if (state == VoterState.Departed)
            {
                remaining.Remove(voter.Node);
            }
            else
            {
                remaining.Add(voter.Node);
            }
        }

        return remaining.Count;
    }

    private static bool MayHaveEnded(PaxosPeer peer) => peer is { Presence: PeerPresence.Dead, Announcement.IsDurable: false };
}
