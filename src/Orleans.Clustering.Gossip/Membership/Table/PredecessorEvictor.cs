using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>Marks the earlier silos at a starting silo's address as dead.</summary>
/// <remarks>
/// Orleans does that too, but tries only once for each refresh of the table. If that write loses against a silo that starts at the same time, the row stays
/// active for a minute, and blocks all joins.
/// </remarks>
internal static class PredecessorEvictor
{
    public static async Task MarkDeadAsync(SiloAddress self, ITableClient table, GossipMembershipTable membership, CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                var rows = GossipMembershipTable.ToOrleans(await table.ReadAllAsync(cancellationToken).ConfigureAwait(false));
                if (rows.Members.FirstOrDefault(row => IsLivingPredecessor(row.Item1)) is not var (entry, etag))
                {
                    return;
                }

                entry.Status = SiloStatus.Dead;
                entry.AddSuspector(self, TimeProvider.System.GetUtcNow().UtcDateTime);
                await membership.UpdateRowAsync(entry, etag, rows.Version.Next(), cancellationToken).ConfigureAwait(false);
            }
        }
        catch (TableUnavailableException)
        {
            // Orleans' own reads and writes follow, and have their retries.
        }

        bool IsLivingPredecessor(MembershipEntry entry) => entry.Status != SiloStatus.Dead && self.IsSuccessorOf(entry.SiloAddress);
    }
}
