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

    /// <summary>Sends a request that has one item. Failures are in its reply.</summary>
    public PendingWrite Send(ReadOnlyMemory<byte> request)
    {
        Batch batch;
        PendingWrite write;
        lock (_gate)
        {
            batch = _waiting ??= new();
            write = batch.Add(request);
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
        var reply = await link.AskAsync(member, batch.ToRequest(round), CancellationToken.None).ConfigureAwait(false);
        Batch? next;
        lock (_gate)
        {
            (next, _waiting) = (_waiting, null);
            _underWay -= next is null || reply.Error is not null ? 1 : 0;
        }

        // The next batch comes first, because a writer continues on this thread. After an error its writers try again, each within its own timeout.
        if (next is not null)
        {
            Activity.Current = null; // or all later batches would join the trace of the first writer
            _ = reply.Error is null ? SendAsync(next) : Task.Run(() => next.Answered.SetResult(reply));
        }

        batch.Answered.SetResult(reply);
    }

    private sealed class Batch
    {
        private readonly List<ReadOnlyMemory<byte>> _requests = [];

        public TaskCompletionSource<Reply> Answered { get; } = new();

        public int Bytes { get; private set; }

        public PendingWrite Add(ReadOnlyMemory<byte> request)
        {
            _requests.Add(request);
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
