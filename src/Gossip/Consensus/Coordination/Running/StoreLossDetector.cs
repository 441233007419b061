using Gossip.Paxos;

namespace Gossip.Coordination;

/// <summary>
/// Tells a client that its store has ended with the memory of the members. Their next store knows none of its locks, and grants them at once. Pure.
/// </summary>
internal static class StoreLossDetector
{
    /// <summary>Whether no member has the store any more, and that is no mere silence: its voters have left, or new members have come.</summary>
    public static bool IsShown(HistoryId store, Configuration voters, IReadOnlyDictionary<NodeId, PaxosPeer> peers)
    {
        var present = peers.Values.Where(static peer => peer.IsPresent && (peer.Announcement ?? peer.TableAnnouncement) is not { IsObserver: true }).ToList();
        if (present.Exists(MayHaveStore) || peers.Values.Any(static peer => peer.MayVoteOnDisk))
        {
            return false;
        }

        return present.Count > 0 || voters.Acceptors.All(voter => peers.GetValueOrDefault(voter.Node) is { HasLeftWithoutStorage: true });

        // A successor waits for the old locks by itself. A voter of a new store grants locks before gossip has brought its announcement.
        bool MayHaveStore(PaxosPeer peer) => peer.Announcement is { HistoryId: var known }
            ? known.Incarnation == store.Incarnation || known.Ordinal > store.Ordinal
            : peer.TableAnnouncement is null || peer.MayHaveUnopenedCopy(voters);
    }
}
