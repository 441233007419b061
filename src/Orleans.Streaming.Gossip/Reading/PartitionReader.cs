using Gossip.Coordination;
using Orleans.Serialization;

namespace Orleans.Streaming.Gossip;

/// <summary>Gives the engine the entries of one partition, and tells it of those that another has deleted.</summary>
internal sealed class PartitionReader(string provider, int partition, StoreQueues queues, DeliveryHost host, Serializer serializer, StreamLog log)
{
    private readonly string _queue = Partitions.KeyOf(provider, partition);
    private readonly Lock _gate = new();

    /// <summary>The store that was read last, and its version then.</summary>
    private (Guid Register, long Version) _read;

    /// <summary>The same at the last call of <see cref="DropDeletedAsync"/>.</summary>
    private long _checkedVersion;

    public async Task FollowAsync(CancellationToken stop)
    {
        await foreach (var answer in queues.FollowAsync(_queue, stop).ConfigureAwait(false))
        {
            var entries = answer.Entries.Select(TryRead).OfType<PendingEntry>().ToList();
            lock (_gate)
            {
                if (answer.ReplacesChanges)
                {
                    DropAll();
                }

                host.Add(entries);
                _read = (answer.Register, answer.Version);
            }
        }
    }

    public void DropAll() => host.Drop(entry => entry.Partition == partition);

    /// <summary>Lists the keys only if an entry has outlasted the time since the last call. A watch of deletions would cost each healthy event.</summary>
    public async Task DropDeletedAsync(CancellationToken cancellationToken)
    {
        var earlier = _checkedVersion;
        lock (_gate)
        {
            _checkedVersion = _read.Version;
        }

        if (!host.HasEntry(entry => entry.Partition == partition && entry.Version <= earlier))
        {
            return;
        }

        var listing = await queues.ListKeysAsync(_queue, cancellationToken).ConfigureAwait(false);
        var present = listing.Entries.Select(static entry => entry.Version).ToHashSet();
        lock (_gate)
        {
            if (listing.Register == _read.Register)
            {
                host.Drop(entry => entry.Partition == partition && entry.Version <= listing.Version && !present.Contains(entry.Version));
            }
        }
    }

    private PendingEntry? TryRead(StoredEntry entry)
    {
        try
        {
            return new PendingEntry(partition, entry.Key, entry.Version, serializer.Deserialize<StoredBatch[]>(entry.Value.Span)!);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            log.OnUnreadable(entry.Key, e);
            return null;
        }
    }
}
