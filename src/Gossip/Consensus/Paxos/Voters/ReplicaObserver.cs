using System.Collections.Immutable;

namespace Gossip.Paxos;

/// <summary>
/// Detects copied data directories by tracking how often each member's storage has been opened, and by which process. A data directory that was copied or
/// restored from a backup lacks the votes cast after the copy was made. Such a copy must not vote again. A node learns that its copy is outdated from members
/// that have seen the other copy. Pure (no I/O or clocks).
/// </summary>
internal sealed class ReplicaObserver
{
    private readonly Dictionary<NodeId, ReplicaObservation> _seen = [];

    /// <summary>
    /// This node's observations of the voters' storage, which it announces by gossip. The same array is returned until the observations change.
    /// </summary>
    public ImmutableArray<ReplicaObservation> Observations { get; private set; } = [];

    /// <summary>Updates the observations from the notices that the members announce by gossip.</summary>
    public void Update(IReadOnlyDictionary<NodeId, PaxosPeer> peers, Configuration? configuration)
    {
        foreach (var peer in peers.Values)
        {
            if (peer is { IsPresent: true, Announcement: { IsDurable: true } announcement })
            {
                var current = new ReplicaObservation(announcement.ReplicaId, announcement.OpenCount, announcement.Generation);
                _seen[peer.Id] = _seen.TryGetValue(peer.Id, out var before) ? before.Merge(current) : current;
            }
        }

        foreach (var node in _seen.Keys)
        {
            if (!peers.ContainsKey(node) && configuration?.Acceptors.Any(voter => voter.Node == node) != true)
            {
                _seen.Remove(node);
            }
        }

        ImmutableArray<ReplicaObservation> reported = [.. (configuration?.Acceptors ?? [])
            .Where(voter => _seen.TryGetValue(voter.Node, out var seen) && seen.ReplicaId == voter.ReplicaId)
            .Select(voter => _seen[voter.Node])];
        if (!reported.SequenceEqual(Observations))
        {
            Observations = reported;
        }
    }

    /// <summary>Finds a member that has seen another copy of this node's storage in use.</summary>
    public static PaxosPeer? FindWitness(IEnumerable<PaxosPeer> peers, PaxosSetup setup)
    {
        return setup.IsDurable ? peers.FirstOrDefault(IsWitness) : null;

        bool IsWitness(PaxosPeer peer) => peer is { IsPresent: true, Announcement: { } announcement } && announcement.ReplicaObservations.Any(ProvesOutdated);

        bool ProvesOutdated(ReplicaObservation seen) => seen.ProvesOutdated(setup.Acceptor.ReplicaId, setup.OpenCount, setup.Self.Generation);
    }
}
