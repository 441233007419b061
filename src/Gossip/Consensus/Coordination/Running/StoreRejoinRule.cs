using Gossip.Paxos;

namespace Gossip.Coordination;

/// <summary>
/// Decides when a node whose table has given way to a successor may use its lock store. The store of an only voter is a majority by itself, so it would
/// serve its old data until it learns the voters of the store's successor. Pure.
/// </summary>
internal static class StoreRejoinRule
{
    /// <summary>Whether most of the table's voters use the same store as this node.</summary>
    public static bool IsConfirmed(HistoryId store, Configuration tableVoters, NodeId self, IReadOnlyDictionary<NodeId, PaxosPeer> peers) =>
        tableVoters.Acceptors.Count(
            voter => voter.Node == self || peers.GetValueOrDefault(voter.Node)?.Announcement?.HistoryId.Incarnation == store.Incarnation)
        >= tableVoters.Majority;
}
