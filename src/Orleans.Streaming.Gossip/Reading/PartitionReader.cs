using Gossip;
using Gossip.Coordination;
using Gossip.Primitives;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Serialization;

namespace Orleans.Streaming.Gossip;

/// <summary>Keeps the engine and one partition in step: it reads new entries, notices deleted ones, and replaces those that are partly confirmed.</summary>
internal sealed class PartitionReader(string provider, int partition, DeliveryHost host, StreamLog log, IServiceProvider services)
{
    private readonly string _queue = Partitions.KeyOf(provider, partition);
    private readonly GossipNode _node = services.GetRequiredService<GossipNode>();
    private readonly Serializer _serializer = services.GetRequiredService<Serializer>();
    private readonly int _commonLimit = BacklogGuard.CommonLimitOf(services.GetOptionsByName<GossipStreamOptions>(provider).MaxBacklogSize);

    /// <summary>The store that was read last, and its version then. It changes under the engine's lock.</summary>
    private readonly ObservableValue<ReadPosition> _read = new(new(Guid.Empty, Version: 0));

    private readonly Lock _gate = new();
    private Task _copying = Task.CompletedTask;

    /// <summary>The version that was read at the last call of <see cref="DropDeletedAsync"/>.</summary>
    private long _checkedVersion;

    private StoreQueues Queues => _node.Store.Queues;

    public async Task FollowAsync(CancellationToken stop)
    {
        await foreach (var answer in Queues.FollowAsync(_queue, stop).ConfigureAwait(false))
        {
            var entries = answer.Entries.Select(TryRead).OfType<PendingEntry>().ToList();
            host.Run((engine, now) =>
            {
                if (answer.ReplacesChanges)
                {
                    engine.Drop(IsHere);
                }

                engine.Add(now, entries);
                _read.Publish(new(answer.Register, answer.Version));
            });
        }
    }

    public void DropAll() => host.Run((engine, _) => engine.Drop(IsHere));

    /// <summary>Lists the keys only if an entry has outlasted the time since the last call. A watch of deletions would cost each healthy event.</summary>
    public async Task DropDeletedAsync(CancellationToken cancellationToken)
    {
        var earlier = _checkedVersion;
        _checkedVersion = _read.Current.Version;
        if (!host.Run((engine, _) => engine.Entries.Any(entry => IsHere(entry) && entry.Stored.Version <= earlier)))
        {
            return;
        }

        // An entry that is missing may have been replaced by a copy, which the engine must know first.
        var listing = await Queues.ListKeysAsync(_queue, cancellationToken).ConfigureAwait(false);
        var present = listing.Entries.Select(static entry => entry.Version).ToHashSet();
        await WaitUntilReadAsync(present.DefaultIfEmpty().Max(), listing.Register, cancellationToken).ConfigureAwait(false);
        host.Run((engine, _) => engine.Drop(entry => IsHere(entry) && listing.Register == _read.Current.Register
            && entry.Stored.Version <= listing.Version && !present.Contains(entry.Stored.Version)));
    }

    /// <summary>Replaces the entries that have been outdated for some time. It waits for earlier calls, so that it includes the entries of those.</summary>
    public Task CopyAsync(CompactionRule rule, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            return _copying = CopyAfterAsync(_copying, rule, cancellationToken);
        }
    }

    private bool IsHere(PendingEntry entry) => entry.Partition == partition;

    private async Task CopyAfterAsync(Task earlier, CompactionRule rule, CancellationToken cancellationToken)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);

        // A silo of 0.14 would give a copy to all subscribers, and behind later events.
        if (StreamReaderMetadata.HasOldSilo(_node.View))
        {
            return;
        }

        var register = _read.Current.Register;
        var copies = host.Run((engine, now) => engine.BeginCopies(now, partition, rule));
        var isStored = false;
        try
        {
            // The list of subscribers can make a copy too large. Its original then stays.
            var values = copies.Select(Encode).Where(static value => value.Value.Length <= CoordinationLimits.MaxValueBytes);
            foreach (var part in StoreQueues.Split(values))
            {
                var append = new AppendToQueues(part, _commonLimit) { Headroom = CoordinationLimits.MaxBacklogBytes - _commonLimit };
                var version = await Queues.AppendAsync(append, cancellationToken).ConfigureAwait(false);
                await WaitUntilReadAsync(version, register, cancellationToken).ConfigureAwait(false);
                await host.Removed.WaitAsync(cancellationToken).ConfigureAwait(false); // so that few originals and their copies take room together
            }

            isStored = true;
        }
        finally
        {
            host.Run((engine, now) => copies.ForEach(copy => engine.OnCopied(now, copy.Entry, isStored)));
        }
    }

    /// <summary>Also ends when another store has replaced the given one.</summary>
    private async Task WaitUntilReadAsync(long version, Guid register, CancellationToken cancellationToken)
    {
        while (_read.Read(out var read, out var next) && read.Register == register && read.Version < version)
        {
            await next.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private QueuedValue Encode(UndeliveredRemainder copy)
    {
        var queuedAt = (long)HybridTimestamp.ToMicros(copy.Entry.PublishedAt);
        return new(_queue, new RequeuedEntry(copy.Entry.Place, queuedAt, _serializer.SerializeToArray(copy.Batches)).Encode());
    }

    private PendingEntry? TryRead(StoredEntry entry)
    {
        try
        {
            var (place, queuedAt, value) = RequeuedEntry.Of(entry);
            var latest = (long)HybridTimestamp.ToMicros(TimeProvider.System.GetUtcNow()); // the publisher's clock may be ahead
            return new PendingEntry(partition, new(entry.Key, entry.Version), place, _serializer.Deserialize<StoredBatch[]>(value.Span)!)
            {
                PublishedAt = HybridTimestamp.Epoch + TimeSpan.FromMicroseconds(Math.Min(queuedAt, latest)),
            };
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            log.OnUnreadable(entry.Key, e);
            return null;
        }
    }

    private sealed record ReadPosition(Guid Register, long Version);
}
