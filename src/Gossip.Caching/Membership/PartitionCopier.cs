namespace Gossip.Caching;

/// <summary>Under each table, fetches the partitions that this node is to own, and reports when it has them all.</summary>
internal sealed class PartitionCopier(MembershipManager manager, EntryTable entries, TimeProvider time)
{
    /// <summary>The requests in flight. More would delay the calls that share the connections.</summary>
    private const int Parallelism = 4;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(20);

    public async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            var changed = manager.Changed;
            if (manager.Link is { Own: not null } link)
            {
                var groups = Enumerable.Range(0, PartitionTable.Size).GroupBy(static partition => partition % Parallelism);
                var results = await Task.WhenAll(groups.Select(group => TryCopyAsync(link, group, stopping))).ConfigureAwait(false);
                if (!results.Contains(false))
                {
                    manager.Update(membership => membership.OnCopied(link.Table.Id));
                }
            }

            await changed.WaitAsync(stopping).ConfigureAwait(false);
        }
    }

    /// <summary>Any one reader has all entries. Without readers, each writer may have some.</summary>
    private static List<CacheMember> ChooseSources(CacheLink link, int partition)
    {
        var owners = link.Table.Partitions[partition];
        var sources = link.Table.In(owners.Sources & ~link.OwnBit).ToList();
        if (owners.Readers == 0 || sources.Count == 0)
        {
            return sources;
        }

        return [sources[partition % sources.Count]];
    }

    /// <summary>Returns false if the table has changed. The remaining partitions are then copied under the new table.</summary>
    private async Task<bool> TryCopyAsync(CacheLink link, IEnumerable<int> partitions, CancellationToken stopping)
    {
        foreach (var partition in partitions.Where(i => (link.Table.Partitions[i].Writers & link.OwnBit) != 0 && !entries.IsComplete(i)))
        {
            foreach (var source in ChooseSources(link, partition))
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

    private async Task<bool> TryCopyAsync(CacheLink link, CacheMember source, int partition, CancellationToken stopping)
    {
        var position = 0L;
        while (!link.Superseded.IsCancellationRequested)
        {
            var request = new CacheRequest(Operation.Copy, link.Table.Id, [], position, partition);
            var requestedAt = time.GetTimestamp();
            var reply = await link.RequestAsync(source, request, requestedAt, CacheWire.BulkType).ConfigureAwait(false);
            if (reply.Outcome != Outcome.Done)
            {
                await Task.Delay(RetryDelay, time, stopping).ConfigureAwait(false);
                continue;
            }

            entries.TakeOver(link.Table.Id, requestedAt, reply.Items.AsSpan());
            position = reply.Position;
            if (position == 0)
            {
                return true;
            }
        }

        return false;
    }
}
