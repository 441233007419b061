using System.Collections.Immutable;
using Gossip;
using Gossip.Coordination;
using Orleans.Serialization;

namespace Orleans.Streaming.Gossip;

/// <summary>Stores batches of one provider and depth. One write is under way at a time, and those that wait for it share the next. Thread-safe.</summary>
internal sealed class EventWriter(string provider, int maxBacklog, int depth, StoreQueues queues, Serializer serializer)
{
    /// <summary>The size at which a write is complete. The store's other writes wait for it.</summary>
    private const int WriteBytes = 128 * 1024;

    private readonly string[] _keys = [.. Enumerable.Range(0, Partitions.Count).Select(partition => Partitions.KeyOf(provider, partition))];
    private readonly Lock _gate = new();
    private readonly Queue<Write> _waiting = [];
    private Write? _last;
    private long _waitingBytes;
    private bool _isWriting;

    /// <summary>Completes when a majority of the voters has the batch.</summary>
    /// <exception cref="CoordinationLimitException">The batch is too large, or the backlog is full.</exception>
    public Task WriteAsync(StoredBatch batch)
    {
        if (batch.Size > GossipStore.MaxValueSize)
        {
            throw new CoordinationLimitException(
                $"The size in bytes of a batch for the stream '{batch.Stream}'",
                batch.Size,
                GossipStore.MaxValueSize,
                "Publish fewer or smaller events at a time.");
        }

        lock (_gate)
        {
            if (_waitingBytes + batch.Size > maxBacklog + Pipelines.HeadroomOf(depth))
            {
                throw new CoordinationLimitException(
                    "The size in bytes of the events that wait to be stored",
                    _waitingBytes + batch.Size,
                    maxBacklog,
                    "Await each call before you publish more, or raise GossipStreamOptions.MaxBacklogSize.");
            }

            if (_last is null || _last.Size + batch.Size > WriteBytes)
            {
                _waiting.Enqueue(_last = new Write());
            }

            _last.Batches.Add(batch);
            _last.Size += batch.Size;
            _waitingBytes += batch.Size;
            if (!_isWriting)
            {
                _isWriting = true;
                ThreadPool.UnsafeQueueUserWorkItem(static writer => _ = writer.WriteAllAsync(), this, preferLocal: false);
            }

            return _last.Done.Task;
        }
    }

    private async Task WriteAllAsync()
    {
        while (TakeNext() is { } write)
        {
            var appending = AppendAsync(write.Batches);
            await appending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            write.Done.SetFromTask(appending);

            // The publishers of this write resume first. Those that publish again at once then share the next write, which halves the number of writes.
            await Task.Yield();
        }
    }

    private async Task AppendAsync(List<StoredBatch> batches)
    {
        ImmutableArray<QueuedValue> values =
        [
            .. batches.GroupBy(static batch => Partitions.Of(batch.Stream))
                .Select(partition => new QueuedValue(_keys[partition.Key], serializer.SerializeToArray(partition.ToArray()))),
        ];
        await queues.AppendAsync(new(values, maxBacklog) { Headroom = Pipelines.HeadroomOf(depth) }, CancellationToken.None).ConfigureAwait(false);
    }

    private Write? TakeNext()
    {
        lock (_gate)
        {
            _isWriting = _waiting.TryDequeue(out var next);
            _waitingBytes -= next?.Size ?? 0;
            if (_waiting.Count == 0)
            {
                _last = null;
            }

            return next;
        }
    }

    private sealed class Write
    {
        public List<StoredBatch> Batches { get; } = [];

        public int Size { get; set; }

        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
