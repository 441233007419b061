using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>
/// Remembers which process opened which store how often. A copied directory, or one from a backup, does not contain later promises. A node learns that its
/// copy is outdated from members that saw the other copy. Pure.
/// </summary>
internal sealed class StoreObserver
{
    private readonly Dictionary<NodeId, StoreObservation> _seen = [];

    /// <summary>The observations of the voters' stores that this node announces. The same object until they change.</summary>
    public ImmutableArray<StoreObservation> Observations { get; private set; } = [];

    /// <summary>Reads the notices of the members.</summary>
    public void Update(IReadOnlyDictionary<NodeId, AgreementPeer> peers, Configuration? configuration)
    {
        foreach (var peer in peers.Values)
        {
            if (peer is { IsPresent: true, Notice: { IsDurable: true } notice })
            {
                var now = new StoreObservation(notice.Store, notice.Boots, notice.Process);
                _seen[peer.Id] = _seen.TryGetValue(peer.Id, out var before) ? before.And(now) : now;
            }
        }

        foreach (var node in _seen.Keys)
        {
            if (!peers.ContainsKey(node) && configuration?.Acceptors.Any(voter => voter.Node == node) != true)
            {
                _seen.Remove(node);
            }
        }

        ImmutableArray<StoreObservation> reported = [.. (configuration?.Acceptors ?? []).Where(voter => _seen.TryGetValue(voter.Node, out var seen) && seen.Store == voter.Store).Select(voter => _seen[voter.Node])];
        if (!reported.SequenceEqual(Observations))
        {
            Observations = reported;
        }
    }

    /// <summary>Finds a member that saw another copy of this node's store, opened at least as often.</summary>
    public static AgreementPeer? FindWitness(IEnumerable<AgreementPeer> peers, AgreementSetup setup) => !setup.IsDurable
        ? null
        : peers.FirstOrDefault(peer => peer is { IsPresent: true, Notice: { } notice }
            && notice.StoreObservations.Any(seen => seen.Refutes(setup.Acceptor.Store, setup.Boots, setup.Self.Generation)));
}
