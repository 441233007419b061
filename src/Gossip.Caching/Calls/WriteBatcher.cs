using System.Collections.Immutable;
using System.Diagnostics;

namespace Gossip.Caching;

/// <summary>
/// Sends the writes of one table to one node. A write goes at once if no other is under way. Otherwise it waits for the next reply, and shares a request
/// with all that came meanwhile, because a request costs more than a write. Thread-safe.
/// </summary>
internal sealed class WriteBatcher(CacheLink link, CacheMember member)
{
    /// <summary>A batch of this size does not wait. It stays within one frame, and off the heap of large objects.</summary>
    private const int FullBytes = 24 << 10;

    private readonly Lock _gate = new();
    private Batch? _waiting;
    private int _inFlight;

    /// <summary>Sends a write for a call that began at <paramref name="start"/>. Other writes may share its reply.</summary>
    public Task<CacheReply> SendAsync(in CacheItem item, long start)
    {
        Batch batch;
        lock (_gate)
        {
            _waiting ??= new(mayBeShared: _inFlight > 0);
            batch = _waiting;
            batch.Items.Add(item);
            batch.Start = Math.Min(batch.Start, start);
            batch.Bytes += item.MaxEncodedBytes;
            if (_inFlight > 0 && batch.Bytes < FullBytes)
            {
                return batch.Task;
            }

            _waiting = null;
            _inFlight++;
        }

        _ = RunAsync(batch);
        return batch.Task;
    }

    private async Task RunAsync(Batch batch)
    {
        var reply = await link.RequestAsync(member, new(Operation.Write, link.Table.Id, batch.Items.DrainToImmutable()), batch.Start).ConfigureAwait(false);
        Batch? next;
        lock (_gate)
        {
            next = _waiting;
            _waiting = null;
            if (next is null)
            {
                _inFlight--;
            }
        }

        // The next batch comes first, because a writer may continue on this thread.
        if (next is not null)
        {
            Activity.Current = null; // or all later batches would join the trace of the first writer
            _ = RunAsync(next);
        }

        batch.SetResult(reply);
    }

    /// <summary>Writers that share a reply continue on the thread pool, so one that blocks does not hold up the others.</summary>
    private sealed class Batch(bool mayBeShared) : TaskCompletionSource<CacheReply>(mayBeShared ? TaskCreationOptions.RunContinuationsAsynchronously : default)
    {
        public ImmutableArray<CacheItem>.Builder Items { get; } = ImmutableArray.CreateBuilder<CacheItem>(1);

        /// <summary>The start of the oldest call. When that one runs out of time, the others try again.</summary>
        public long Start { get; set; } = long.MaxValue;

        public int Bytes { get; set; }
    }
}
