using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Tables;

namespace Gossip.Coordination;

/// <summary>Refuses entries that are meant to last, while the store would lose them when all nodes stop. Thread-safe.</summary>
/// <remarks>The voters announce whether they accept that loss, so clients and the tool need no setting of their own.</remarks>
internal sealed class DurabilityGuard(INodeContext node)
{
    private volatile Finding? _last;

    /// <exception cref="InvalidOperationException">The write has such an entry.</exception>
    public async ValueTask CheckAsync(CoordinationHost host, WriteStore write, CancellationToken cancellationToken)
    {
        if (!write.Edits.Any(MayLast))
        {
            return;
        }

        if (host.Register.Voters is null)
        {
            // A node that has just started learns the voters from its first answer.
            await host.Reads.ReadAsync(new StoreQuery(ReadKind.Version), cancellationToken).ConfigureAwait(false);
        }

        if (host.Register.Voters is not { } voters || !WouldBeLost(voters))
        {
            return;
        }

        foreach (var edit in write.Edits.Where(MayLast))
        {
            if (edit is SetEntry || !await EndsByItselfAsync(host, write, edit.Key, cancellationToken).ConfigureAwait(false))
            {
                throw new InvalidOperationException(
                    $"The entry '{UntrustedText.Clean(edit.Key, UntrustedText.MaxQuoted)}' was not written: no member has a data directory, so it would be "
                    + "lost when all nodes stop. Set Table.DataDirectory or Table.AcceptLoss on the members. An entry with a TimeToLive needs neither.");
            }
        }
    }

    /// <exception cref="InvalidOperationException">The store would lose the entries of its queues.</exception>
    public void CheckQueues(CoordinationHost host)
    {
        if (host.Register.Voters is { } voters && WouldBeLost(voters))
        {
            throw new InvalidOperationException(
                "The events were not published: no member has a data directory, so they would be lost when all nodes stop. "
                + "Set Table.DataDirectory or Table.AcceptLoss on the members.");
        }
    }

    private static bool MayLast(StoreEdit edit) => edit is AddToEntry or SetEntry { BoundTo: 0, TimeToLive.Ticks: 0 };

    /// <summary>Whether a counter expires or belongs to a lock. An increment keeps that, from the stored entry or from the same write.</summary>
    private static async Task<bool> EndsByItselfAsync(CoordinationHost host, WriteStore write, string key, CancellationToken cancellationToken)
    {
        if (write.Edits.Any(edit => edit is SetEntry && edit.Key == key))
        {
            return true;
        }

        var answer = await host.Reads.ReadAsync(new StoreQuery(ReadKind.Entry, key), cancellationToken).ConfigureAwait(false);
        return answer.Entries is [not { BoundTo: 0, Expires.Ticks: 0 }];
    }

    private static PaxosAnnouncement? AnnouncementOf(ClusterMember? member) =>
        member is null ? null : PeerDirectory.ReadAnnouncement(member, NodeTable.Role.Keys.Announcement);

    /// <summary>Reads the announcements once for each view, and not for each write.</summary>
    private bool WouldBeLost(Configuration voters)
    {
        var view = node.View;
        if (_last is { } last && ReferenceEquals(last.View, view) && ReferenceEquals(last.Voters, voters))
        {
            return last.WouldBeLost;
        }

        // A member with a directory is about to get the votes.
        var wouldBeLost = voters.Acceptors.Any(voter => AnnouncementOf(view.Find(voter.Node)) is { RefusesLoss: true })
            && !view.Present.Any(static member => AnnouncementOf(member) is { IsDurable: true, IsObserver: false });
        _last = new Finding(view, voters, wouldBeLost);
        return wouldBeLost;
    }

    private sealed record Finding(ClusterView View, Configuration Voters, bool WouldBeLost);
}
