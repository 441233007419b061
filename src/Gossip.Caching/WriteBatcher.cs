using System.Diagnostics;

namespace Gossip.Caching;

/// <summary>
/// Sends the writes of one round to one node. A write goes at once if no other is under way. Otherwise it waits for the next reply, and shares a request
/// with all that came meanwhile, because a request costs more than a write. Thread-safe.
/// </summary>
internal sealed class WriteBatcher(CacheLink link, ClusterMember member, ulong round)
{
    /// <summary>A batch of this size does not wait. It stays within one frame, and off the heap of large objects.</summary>
    private const int FullBytes = 24 << 10;

    private readonly Lock _gate = new();
    private Batch? _waiting;
    private int _underWay;

    public ulong Round => round;

    /// <summary>Sends a request that has one item, for a call that began at <paramref name="start"/>. Failures are in its reply.</summary>
    public PendingWrite Send(ReadOnlyMemory<byte> request, long start)
    {
        Batch batch;
        PendingWrite write;
        lock (_gate)
        {
            batch = _waiting ??= new(mayBeShared: _underWay > 0);
            write = batch.Add(request, start);
            if (_underWay > 0 && batch.Bytes < FullBytes)
            {
                return write;
            }

            (_waiting, _underWay) = (null, _underWay + 1);
        }

        _ = SendAsync(batch);
        return write;
    }

    private async Task SendAsync(Batch batch)
    {
        var reply = await link.AskAsync(member, batch.ToRequest(round), batch.Start, CancellationToken.None).ConfigureAwait(false);
        Batch? next;
        lock (_gate)
        {
            (next, _waiting) = (_waiting, null);
            _underWay -= next is null ? 1 : 0;
        }

        // The next batch comes first, because a writer may continue on this thread.
        if (next is not null)
        {
            Activity.Current = null; // or all later batches would join the trace of the first writer
            _ = SendAsync(next);
        }

        batch.Answered.SetResult(reply);
    }

    private sealed class Batch(bool mayBeShared)
    {
        private readonly List<ReadOnlyMemory<byte>> _requests = [];

        /// <summary>Writers that share a reply continue on the thread pool, so one that blocks does not hold up the others.</summary>
        public TaskCompletionSource<Reply> Answered { get; } = new(mayBeShared ? TaskCreationOptions.RunContinuationsAsynchronously : default);

        /// <summary>The start of the oldest call. When that one runs out of time, the others try again.</summary>
        public long Start { get; private set; } = long.MaxValue;

        public int Bytes { get; private set; }

        public PendingWrite Add(ReadOnlyMemory<byte> request, long start)
        {
            _requests.Add(request);
            Start = Math.Min(Start, start);
            Bytes += request.Length - WireWriter.HeaderSize;
            return new(Answered.Task, _requests.Count - 1);
        }

        public ReadOnlyMemory<byte> ToRequest(ulong round)
        {
            if (_requests is [var only])
            {
                return only;
            }

            var writer = WireWriter.Request(Operation.Write, round, Bytes);
            _requests.ForEach(request => writer.Raw(request.Span[WireWriter.HeaderSize..]));
            return writer.Written;
        }
    }
}

/// <summary>The reply that a write waits for, and the write's place among the items of its request.</summary>
internal readonly record struct PendingWrite(Task<Reply> Reply, int Index);
