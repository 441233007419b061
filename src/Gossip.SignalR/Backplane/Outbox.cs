namespace Gossip.SignalR;

/// <summary>
/// Sends frames to one node, in order and once. One batch is under way at a time, and what is added meanwhile forms the next. An outbox serves one
/// session. Thread-safe.
/// </summary>
internal sealed class Outbox(NodeId to, long session, IGossipMessaging messages, TimeProvider time)
{
    private const int BatchBytes = 256 << 10;
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly Queue<byte[]> _frames = [];
    private readonly Queue<(long Position, TaskCompletionSource Done)> _flushes = [];
    private readonly TaskCompletionSource<bool> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _added;
    private long _acknowledged;
    private long _number;
    private bool _isSending;

    /// <summary>Completes when the outbox takes no more frames. True if the node wants a new session.</summary>
    public Task<bool> Ended => _ended.Task;

    /// <summary>The bytes that the node has not acknowledged.</summary>
    public long Backlog => Volatile.Read(ref _added) - Volatile.Read(ref _acknowledged);

    /// <summary>Why the last attempt failed, or null.</summary>
    public string? Failure { get; private set; }

    public void Add(byte[] frame)
    {
        lock (_gate)
        {
            if (Ended.IsCompleted)
            {
                return;
            }

            _frames.Enqueue(frame);
            _added += frame.Length;
            if (!_isSending)
            {
                // On another thread, so that the caller's lock is not held, and a burst of calls shares a batch.
                _isSending = ThreadPool.UnsafeQueueUserWorkItem(static outbox => _ = outbox.SendAsync(), this, preferLocal: false);
            }
        }
    }

    /// <summary>Completes when the node has applied all frames that were added so far, or the outbox has ended.</summary>
    public Task FlushAsync()
    {
        lock (_gate)
        {
            if (Backlog == 0 || Ended.IsCompleted)
            {
                return Task.CompletedTask;
            }

            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _flushes.Enqueue((_added, done));
            return done.Task;
        }
    }

    public void End(bool beginsAnew = false)
    {
        lock (_gate)
        {
            _ended.TrySetResult(beginsAnew);
            _frames.Clear();
            Acknowledge(_added - _acknowledged);
        }
    }

    private async Task SendAsync()
    {
        for (List<byte[]> batch = []; _number == 0 || TakeNext(batch);)
        {
            var payload = Batch.Encode(session, _number++, batch);
            while (!Ended.IsCompleted && !await TrySendAsync(payload).ConfigureAwait(false))
            {
                await Task.Delay(RetryPause, time).ConfigureAwait(false);
            }
        }
    }

    private async Task<bool> TrySendAsync(MessagePayload payload)
    {
        try
        {
            var reply = await messages.RequestAsync(to, Batch.MessageType, payload).ConfigureAwait(false);
            var receipt = reply.Encoded.Span is [var only] ? (Receipt)only : Receipt.NotYet;
            Failure = receipt == Receipt.NotYet ? "it does not see this node as a member" : null;
            if (receipt == Receipt.BeginAnew)
            {
                End(beginsAnew: true);
            }
        }
        catch (Exception e) when (e is NoHandlerException or GossipStoppedException)
        {
            Failure = null;
            End();
        }
#pragma warning disable CA1031 // the application's middleware can throw any exception, which would end this loop unseen
        catch (Exception e)
#pragma warning restore CA1031
        {
            Failure = e.Message;
        }

        return Failure is null;
    }

    /// <summary>Replaces the batch that was acknowledged with the next one. Returns false if there is none.</summary>
    private bool TakeNext(List<byte[]> batch)
    {
        lock (_gate)
        {
            Acknowledge(Ended.IsCompleted ? 0 : batch.Sum(static frame => frame.Length));
            batch.Clear();
            for (var size = 0; size < BatchBytes && _frames.TryDequeue(out var frame); size += frame.Length)
            {
                batch.Add(frame);
            }

            return _isSending = batch.Count > 0;
        }
    }

    private void Acknowledge(long bytes)
    {
        _acknowledged += bytes;
        while (_flushes.TryPeek(out var flush) && flush.Position <= _acknowledged)
        {
            _flushes.Dequeue().Done.SetResult();
        }
    }
}
