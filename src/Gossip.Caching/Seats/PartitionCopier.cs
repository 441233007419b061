namespace Gossip.Caching;

/// <summary>Under each table, fetches the partitions that this node is to own, and reports when it has them all.</summary>
internal sealed class PartitionCopier(SeatKeeper keeper, EntryTable entries, TimeProvider time)
{
    /// <summary>The requests under way. More would delay the calls that share the connections.</summary>
    private const int Lanes = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    public async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            var changed = keeper.Changed;
            if (keeper.Link is { Own: not null } link)
            {
                var lanes = Enumerable.Range(0, PartitionTable.Size).GroupBy(static partition => partition % Lanes);
                if (!(await Task.WhenAll(lanes.Select(lane => TryCopyAsync(link, lane, stopping))).ConfigureAwait(false)).Contains(false))
                {
                    keeper.Change(roster => roster.OnFilled(link.Table.Id));
                }
            }

            await changed.WaitAsync(stopping).ConfigureAwait(false);
        }
    }

    /// <summary>Returns false if the next table has come, which takes up the rest.</summary>
    private async Task<bool> TryCopyAsync(CacheLink link, IEnumerable<int> partitions, CancellationToken stopping)
    {
        foreach (var partition in partitions.Where(i => (link.Table.Partitions[i].Writers & link.OwnBit) != 0 && !entries.IsComplete(i)))
        {
            // One reader has all entries. Without readers, each writer may have some.
            var owners = link.Table.Partitions[partition];
            var sources = link.Table.In(owners.Sources & ~link.OwnBit).ToList();
            foreach (var source in owners.Readers == 0 || sources.Count == 0 ? sources : [sources[partition % sources.Count]])
            {
                if (!await TryCopyAsync(link, source, partition, stopping).ConfigureAwait(false))
                {
                    return false;
                }
            }

            entries.Complete(link.Table.Id, partition);
        }

        return true;
    }

    private async Task<bool> TryCopyAsync(CacheLink link, Seat source, int partition, CancellationToken stopping)
    {
        for (var position = 0L; !link.Superseded.IsCancellationRequested;)
        {
            var (request, askedAt) = (new CacheRequest(Operation.Copy, link.Table.Id, [], position, partition), time.GetTimestamp());
            if (await link.AskAsync(source, request, askedAt, CacheWire.BulkType).ConfigureAwait(false) is not { Outcome: Outcome.Done } reply)
            {
                await Task.Delay(Pause, time, stopping).ConfigureAwait(false);
                continue;
            }

            entries.TakeOver(link.Table.Id, askedAt, reply.Items.AsSpan());
            if ((position = reply.Position) == 0)
            {
                return true;
            }
        }

        return false;
    }
}
