using System.Collections.Immutable;
using Gossip;
using Gossip.Coordination;
using Orleans.Serialization;

namespace Orleans.Streaming.Gossip;

/// <summary>Stores batches of one provider and depth. One write is under way at a time, and those that wait for it share the next. Thread-safe.</summary>
internal sealed class EventWriter(string provider, int depth, BacklogGuard guard, Serializer serializer)
{
    /// <summary>The size at which a write is complete. The store's other writes wait for it.</summary>
    private const int WriteBytes = 128 * 1024;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Patience = BacklogGuard.LateAfter + TimeSpan.FromSeconds(1);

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
            if (_waitingBytes + batch.Size > guard.MaxBacklog + ConsumerPublishReserve.HeadroomOf(depth))
            {
                throw new CoordinationLimitException(
                    "The size in bytes of the events that wait to be stored",
                    _waitingBytes + batch.Size,
                    guard.MaxBacklog,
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

            return AwaitAsync(_last, batch);
        }
    }

    private static async Task AwaitAsync(Write write, StoredBatch batch)
    {
        await write.Done.Task.ConfigureAwait(false);
        if (write.Refusals?.GetValueOrDefault(batch) is { } refusal)
        {
            throw refusal.Error;
        }
    }

    private async Task WriteAllAsync()
    {
        while (TakeNext() is { } write)
        {
            var appending = AppendAsync(write);
            await appending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            write.Done.SetFromTask(appending);

            // The publishers of this write resume first. Those that publish again at once then share the next write, which halves the number of writes.
            await Task.Yield();
        }
    }

    private async Task AppendAsync(Write write)
    {
        if (await guard.TryAppendAsync(Encode(write.Batches)).ConfigureAwait(false) is not { Outcome: CoordinationOutcome.Full, Share: { } crowded })
        {
            return;
        }

        // A healthy stream can also have many bytes on their way. Its publisher waits until they are delivered, or have become late.
        write.Refusals = new(ReferenceEqualityComparer.Instance);
        var began = TimeProvider.System.GetTimestamp();
        var undecided = await AppendToReserveAsync(write, write.Batches, crowded.Size, asksAgain: false).ConfigureAwait(false);
        while (undecided.Count > 0 && TimeProvider.System.GetElapsedTime(began) < Patience)
        {
            await Task.Delay(Pause, TimeProvider.System).ConfigureAwait(false);
            undecided = await AppendToReserveAsync(write, undecided, crowded.Size, asksAgain: true).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the batches whose refusal is not final.</summary>
    private async Task<List<StoredBatch>> AppendToReserveAsync(Write write, List<StoredBatch> batches, long size, bool asksAgain)
    {
        var refusals = write.Refusals!;
        var holders = await guard.GetHoldersAsync(write.Size, asksAgain).ConfigureAwait(false);
        batches.ForEach(batch => refusals[batch] = guard.FindRefusal(batch, holders, size));
        var others = batches.FindAll(batch => refusals[batch] is null);
        if (others.Count > 0
            && await guard.TryAppendToReserveAsync(Encode(others), depth).ConfigureAwait(false) is { Outcome: CoordinationOutcome.Full, Share: { } full })
        {
            others.ForEach(batch => refusals[batch] = guard.CreateFullRefusal(holders, full.Size));
        }

        return batches.FindAll(batch => refusals[batch] is { IsFinal: false });
    }

    private ImmutableArray<QueuedValue> Encode(List<StoredBatch> batches) =>
    [
        .. batches.GroupBy(static batch => Partitions.Of(batch.Stream))
            .Select(partition => new QueuedValue(_keys[partition.Key], serializer.SerializeToArray(partition.ToArray()))),
    ];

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

        /// <summary>The refusal of each batch that found no room. Null if the backlog had room for any stream.</summary>
        public Dictionary<StoredBatch, PublishRejection?>? Refusals { get; set; }

        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
