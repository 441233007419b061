using System.Buffers;
using System.Threading.Tasks.Sources;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>The result of adding a frame to a queue.</summary>
internal enum EnqueueResult
{
    Queued,
    Full,

    /// <summary>The connection has ended. Try another connection.</summary>
    Closed,
}

/// <summary>
/// The send queue of one connection. Senders add frames, and the connection's write loop (the writer) takes them. Frames are stored back to back in wire
/// format, so the writer can send them all with one system call. The size limit includes the bytes that are being written. Senders that wait for room are
/// served in order.
/// </summary>
/// <param name="capacity">The size limit in bytes.</param>
/// <param name="bulkShare">The part of the limit, in bytes, that bulk frames (the data of users' streams) may use.</param>
internal sealed class FrameQueue(int capacity, int bulkShare = int.MaxValue) : IValueTaskSource, IThreadPoolWorkItem
{
    private const int InitialSize = 4 * 1024;
    private const int MaxInitialSize = 128 * 1024;

    private readonly Lock _gate = new();
    private readonly LinkedList<Waiter> _waiters = new();
    private ManualResetValueTaskSourceCore<bool> _wake;
    private bool _isWriterWaiting;
    private bool _isWriterInline;
    private byte[] _pending = [];
    private int _pendingLength;
    private byte[] _inFlight = [];
    private int _inFlightLength;
    private int _bulkPendingBytes;
    private int _bulkInFlightBytes;
    private bool _isBulkSenderWaiting;
    private bool _closed;
    private bool _aborted;

    /// <summary>The strand on which the writer runs.</summary>
    public Strand Writer { get; init; } = new(Scheduler.OwnThreads);

    /// <summary>Seals or copies a frame into the queue if there is room and no other sender waits.</summary>
    public EnqueueResult TryEnqueue(in OutgoingFrame frame)
    {
        lock (_gate)
        {
            if (_closed)
            {
                return EnqueueResult.Closed;
            }

            var isFull = _waiters.Count > 0 || !HasRoom(frame);
            _isBulkSenderWaiting = frame.IsBulk ? isFull : _isBulkSenderWaiting;
            if (isFull)
            {
                return EnqueueResult.Full;
            }

            Append(frame);
            return EnqueueResult.Queued;
        }
    }

    /// <summary>
    /// Starts writing the queued frames. If the writer is idle, it runs inline on the calling thread. A busy writer takes the frames when its current write
    /// completes.
    /// </summary>
    public void Flush()
    {
        lock (_gate)
        {
            if (!_isWriterWaiting || _pendingLength == 0)
            {
                return;
            }

            _isWriterWaiting = false;
            _isWriterInline = true;
        }

        Writer.Run(this); // outside the lock, because the writer runs inside this call
    }

    /// <summary>Copies a frame into the queue, and waits while there is no room. The packet must not change until the task completes.</summary>
    /// <exception cref="IOException">The connection ended while the frame waited.</exception>
    public ValueTask<EnqueueResult> EnqueueAsync(ReadOnlyMemory<byte> packet, CancellationToken cancellationToken)
    {
        LinkedListNode<Waiter> waiter;
        lock (_gate)
        {
            var result = TryEnqueue(new(packet.Span));
            if (result != EnqueueResult.Full)
            {
                return new ValueTask<EnqueueResult>(result);
            }

            waiter = _waiters.AddLast(new Waiter(packet));
        }

        return WaitForRoomAsync(waiter, cancellationToken);
    }

    /// <summary>Waits until there is something to write or the queue is closed. Only the writer may call it.</summary>
    public ValueTask WaitAsync()
    {
        lock (_gate)
        {
            if (_pendingLength > 0 || _closed)
            {
                return ValueTask.CompletedTask;
            }

            _wake.Reset();
            _isWriterWaiting = true;
            return new ValueTask(this, _wake.Version);
        }
    }

    /// <summary>Continues on a worker thread. Only the writer may call it.</summary>
    public ValueTask YieldAsync()
    {
        _wake.Reset();
        Writer.Post(this);
        return new ValueTask(this, _wake.Version);
    }

    /// <summary>
    /// Takes all queued frames. Call <see cref="Release"/> after writing them. The result is empty when the queue is aborted, or closed and drained.
    /// </summary>
    public ReadOnlyMemory<byte> Take()
    {
        lock (_gate)
        {
            return _aborted ? default : TakeLocked();
        }
    }

    /// <summary>Frees the memory of the written frames, and admits waiting senders.</summary>
    /// <returns>
    /// Whether the writer must move to another thread, because it has more to do inside a <see cref="Flush"/> whose own frames are written. And whether the
    /// latest bulk frame was refused, so that its sender must be told to try again.
    /// </returns>
    public (bool MustYield, bool HasRoomForBulk) Release()
    {
        lock (_gate)
        {
            Free(ref _inFlight, ref _inFlightLength);
            _bulkInFlightBytes = 0;
            AdmitWaiters();
            var mustYield = _isWriterInline && (_pendingLength > 0 || _isBulkSenderWaiting);
            var hasRoomForBulk = _isBulkSenderWaiting && !_closed;
            _isWriterInline = false;
            _isBulkSenderWaiting = false;
            return (mustYield, hasRoomForBulk);
        }
    }

    /// <summary>Closes the queue to new frames. Queued frames can still be written.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _closed = true;
            foreach (var waiter in _waiters)
            {
                waiter.Completion.TrySetResult(EnqueueResult.Closed);
            }

            _waiters.Clear();
            Wake();
        }
    }

    /// <summary>Closes the queue at once: waiting senders fail, and the writer gets no more frames.</summary>
    public void Abort(Exception error)
    {
        lock (_gate)
        {
            _closed = _aborted = true;
            foreach (var waiter in _waiters)
            {
                waiter.Completion.TrySetException(new IOException($"The connection ended before the frame was queued: {error.Message}", error));
            }

            _waiters.Clear();
            Wake();
        }
    }

    /// <summary>Gets the frames that were never written. Call it after the writer has ended. The result is valid until <see cref="Discard"/>.</summary>
    public ReadOnlyMemory<byte> TakeUnsent()
    {
        lock (_gate)
        {
            Free(ref _inFlight, ref _inFlightLength);
            return TakeLocked();
        }
    }

    /// <summary>Returns all memory to the pool.</summary>
    public void Discard()
    {
        lock (_gate)
        {
            Free(ref _pending, ref _pendingLength);
            Free(ref _inFlight, ref _inFlightLength);
        }
    }

    void IThreadPoolWorkItem.Execute() => _wake.SetResult(true);

    void IValueTaskSource.GetResult(short token) => _wake.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _wake.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _wake.OnCompleted(continuation, state, token, flags);

    private static void Free(ref byte[] buffer, ref int length)
    {
        if (buffer.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        buffer = [];
        length = 0;
    }

    /// <summary>
    /// Whether a frame fits. An empty queue accepts a frame of any size, because a frame larger than the capacity could otherwise never be sent.
    /// </summary>
    private bool HasRoom(in OutgoingFrame frame)
    {
        var size = FrameFormat.LengthSize + frame.Size;
        return Fits((long)_pendingLength + _inFlightLength, capacity) && (!frame.IsBulk || Fits(_bulkPendingBytes + _bulkInFlightBytes, bulkShare));

        bool Fits(long queued, int limit) => queued == 0 || queued + size <= limit;
    }

    private void Append(in OutgoingFrame frame)
    {
        var needed = _pendingLength + FrameFormat.LengthSize + frame.Size;
        if (needed > _pending.Length)
        {
            var wanted = Math.Max(GetExpectedBatchSize(), _pending.Length * 2);
            var grown = ArrayPool<byte>.Shared.Rent(Math.Max(needed, wanted));
            var length = _pendingLength;
            _pending.AsSpan(0, length).CopyTo(grown);
            Free(ref _pending, ref _pendingLength);
            _pending = grown;
            _pendingLength = length;
        }

        FrameFormat.Write(_pending.AsSpan(_pendingLength), frame);
        _bulkPendingBytes += frame.IsBulk ? needed - _pendingLength : 0;
        _pendingLength = needed;
        if (!frame.AwaitsFlush)
        {
            Wake();
        }
    }

    /// <summary>The next batch is probably like the one that is being written. The limit is low, because each stalled connection holds its buffers.</summary>
    private int GetExpectedBatchSize() => Math.Clamp(_inFlightLength, InitialSize, MaxInitialSize);

    private ReadOnlyMemory<byte> TakeLocked()
    {
        _inFlight = _pending;
        _inFlightLength = _pendingLength;
        _pending = [];
        _pendingLength = 0;
        _bulkInFlightBytes = _bulkPendingBytes;
        _bulkPendingBytes = 0;
        return _inFlight.AsMemory(0, _inFlightLength);
    }

    private void AdmitWaiters()
    {
        while (!_closed && _waiters.First is { } first && HasRoom(new(first.Value.Packet.Span)))
        {
            Append(new(first.Value.Packet.Span));
            _waiters.RemoveFirst();
            first.Value.Completion.TrySetResult(EnqueueResult.Queued);
        }
    }

    private void Wake()
    {
        if (_isWriterWaiting)
        {
            _isWriterWaiting = false;
            Writer.Post(this);
        }
    }

    private async ValueTask<EnqueueResult> WaitForRoomAsync(LinkedListNode<Waiter> waiter, CancellationToken cancellationToken)
    {
        using (cancellationToken.UnsafeRegister(static (state, token) =>
        {
            var (queue, node) = ((FrameQueue, LinkedListNode<Waiter>))state!;
            queue.Cancel(node, token);
        }, (this, waiter)))
        {
            return await waiter.Value.Completion.Task.ConfigureAwait(false);
        }
    }

    private void Cancel(LinkedListNode<Waiter> waiter, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            // A waiter that is not in the list has already been served or has failed, and its packet must not be touched.
            if (waiter.List is not null)
            {
                _waiters.Remove(waiter);
                waiter.Value.Completion.TrySetCanceled(cancellationToken);
                AdmitWaiters();
            }
        }
    }

    private sealed record Waiter(ReadOnlyMemory<byte> Packet)
    {
        public TaskCompletionSource<EnqueueResult> Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
