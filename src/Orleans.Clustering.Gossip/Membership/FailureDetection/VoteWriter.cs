using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Casts this silo's vote to declare another silo dead. It writes the vote directly to the membership table, because Orleans has no public API for voting. It
/// follows Orleans' own rule: a silo is declared dead once enough different silos, usually two, have voted.
/// </summary>
internal sealed class VoteWriter(SiloNode silo, IMembershipTable table, IOptions<ClusterMembershipOptions> options)
{
    /// <summary>Makes one attempt to vote. If the vote would be the deciding one, asks Orleans to declare the other silo dead instead.</summary>
    /// <param name="membership">Orleans' view.</param>
    /// <param name="suspect">The other silo.</param>
    /// <param name="decide">Looks at the evidence. It is called after the table is read, which can take any time.</param>
    /// <param name="cancellationToken">Cancels the wait for the table.</param>
    /// <returns>Whether this attempt has cast a vote.</returns>
    public async Task<bool> TryCastAsync(
        IClusterMembershipService membership, SiloAddress suspect, Func<DeathReport> decide, CancellationToken cancellationToken)
    {
        var rows = await table.ReadAllAsync(cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);
        var ownRow = FindLiving(rows, silo.Silo!);
        var suspectRow = FindLiving(rows, suspect);
        if (ownRow is null || suspectRow is null)
        {
            await membership.Refresh(default, cancellationToken).ConfigureAwait(false); // Orleans has missed that death
            return false;
        }

        var report = decide();
        if (report == DeathReport.None)
        {
            return false;
        }

        var (entry, etag) = suspectRow;
        var now = TimeProvider.System.GetUtcNow().UtcDateTime;
        var votes = (entry.SuspectTimes ?? []).FindAll(vote => IsFresh(vote, now));
        var otherVotes = votes.Count(vote => !IsOwn(vote));
        if (report == DeathReport.Declaration || otherVotes + 1 >= CountRequiredVotes(rows, suspect))
        {
            // Only Orleans can tell all silos of the death. And a silo stops itself if it finds a row that has enough votes but is not Dead.
            return await membership.TryKill(suspect).ConfigureAwait(false);
        }

        if (votes.Exists(IsOwn))
        {
            return false;
        }

        // The write fails if any row has changed since the read, also that of this silo.
        entry.SuspectTimes = [.. votes, Tuple.Create(silo.Silo!, now)];
        return await table.UpdateRowAsync(entry, etag, rows.Version.Next(), cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private static Tuple<MembershipEntry, string>? FindLiving(MembershipTableData rows, SiloAddress address) =>
        rows.TryGet(address) is ({ Status: not SiloStatus.Dead }, _) row ? row : null;

    private bool IsOwn(Tuple<SiloAddress, DateTime> vote)
    {
        var (voter, _) = vote;
        return voter.Equals(silo.Silo);
    }

    private bool IsFresh(Tuple<SiloAddress, DateTime> vote, DateTime now)
    {
        var (_, castAt) = vote;
        return now - castAt < options.Value.DeathVoteExpirationTimeout;
    }

    /// <summary>
    /// Orleans requires no more votes than half of the active silos, rounded up. It leaves out silos that have missed their heartbeats, which takes 90 s. Silos
    /// that have provably ended are left out at once, so that the last of three does not wait for a second vote.
    /// </summary>
    private int CountRequiredVotes(MembershipTableData rows, SiloAddress suspect)
    {
        var ended = silo.Node.View.Members.Where(static member => member.IsEndProven).Select(SiloAddressMetadata.SiloOf).ToHashSet();
        ended.Remove(suspect);
        var active = rows.Members.Count(row => row is ({ Status: SiloStatus.Active } entry, _) && !ended.Contains(entry.SiloAddress));
        return Math.Min(options.Value.NumVotesForDeathDeclaration, (active + 1) / 2);
    }
}
