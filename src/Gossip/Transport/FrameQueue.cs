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

    /// <summary>Copies a frame into the queue if there is room and no other sender waits.</summary>
    /// <param name="packet">The packet.</param>
    /// <param name="deferFlush">True to queue the frame without waking the writer. <see cref="Flush"/>, or the next frame without this flag, wakes it.</param>
    public EnqueueResult TryEnqueue(ReadOnlySpan<byte> packet, bool deferFlush = false)
    {
        lock (_gate)
        {
            return TryEnqueueLocked(packet, deferFlush);
        }
    }

    /// <summary>
    /// Copies a bulk frame into the queue as <see cref="TryEnqueue"/> does, unless bulk frames have used up their share. If the frame is refused,
    /// <see cref="TryTakeBulkNotification"/> indicates when to try again.
    /// </summary>
    public EnqueueResult TryEnqueueBulk(ReadOnlySpan<byte> packet)
    {
        lock (_gate)
        {
            var size = FrameFormat.LengthSize + packet.Length;
            var fits = _bulkPendingBytes + _bulkInFlightBytes is var queued && (queued == 0 || queued + size <= bulkShare);
            var result = _closed || fits ? TryEnqueueLocked(packet, deferFlush: false) : EnqueueResult.Full;
            _isBulkSenderWaiting = result == EnqueueResult.Full;
            _bulkPendingBytes += result == EnqueueResult.Queued ? size : 0;
            return result;
        }
    }

    /// <summary>
    /// Whether the latest bulk frame was refused, so that its sender must be notified to try again. Returns true at most once per refusal. The writer calls
    /// this after each write, because a write frees space.
    /// </summary>
    public bool TryTakeBulkNotification()
    {
        lock (_gate)
        {
            var wasWaiting = _isBulkSenderWaiting;
            _isBulkSenderWaiting = false;
            return wasWaiting && !_closed;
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

    /// <summary>
    /// Whether the writer is running inline on a thread that called <see cref="Flush"/>, and more frames are waiting. If so, the writer must move to another
    /// thread, because the flushing thread's own frames have been written. Returns true at most once per flush.
    /// </summary>
    public bool ShouldWriterYield()
    {
        lock (_gate)
        {
            var wasInline = _isWriterInline;
            _isWriterInline = false;
            return wasInline && (_pendingLength > 0 || _isBulkSenderWaiting);
        }
    }

    /// <summary>Copies a frame into the queue, and waits while there is no room. The packet must not change until the task completes.</summary>
    /// <exception cref="IOException">The connection ended while the frame waited.</exception>
    public ValueTask<EnqueueResult> EnqueueAsync(ReadOnlyMemory<byte> packet, CancellationToken cancellationToken)
    {
        LinkedListNode<Waiter> waiter;
        lock (_gate)
        {
            var result = TryEnqueueLocked(packet.Span, deferFlush: false);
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
    public void Release()
    {
        lock (_gate)
        {
            Free(ref _inFlight, ref _inFlightLength);
            _bulkInFlightBytes = 0;
            AdmitWaiters();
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

    private EnqueueResult TryEnqueueLocked(ReadOnlySpan<byte> packet, bool deferFlush)
    {
        if (_closed)
        {
            return EnqueueResult.Closed;
        }

        if (_waiters.Count > 0 || !HasRoom(packet.Length))
        {
            return EnqueueResult.Full;
        }

        Append(packet);
        if (!deferFlush)
        {
            Wake();
        }

        return EnqueueResult.Queued;
    }

    /// <summary>
    /// Whether a frame fits. An empty queue accepts a frame of any size, because a frame larger than the capacity could otherwise never be sent.
    /// </summary>
    private bool HasRoom(int packetLength)
    {
        var queued = (long)_pendingLength + _inFlightLength;
        return queued == 0 || queued + FrameFormat.LengthSize + packetLength <= capacity;
    }

    private void Append(ReadOnlySpan<byte> packet)
    {
        var needed = _pendingLength + FrameFormat.LengthSize + packet.Length;
        if (needed > _pending.Length)
        {
            // A new buffer starts at the size of the batch that is being written, because the next batch is probably similar.
            var grown = ArrayPool<byte>.Shared.Rent(Math.Max(needed, Math.Max(Math.Clamp(_inFlightLength, InitialSize, MaxInitialSize), _pending.Length * 2)));
            var length = _pendingLength;
            _pending.AsSpan(0, length).CopyTo(grown);
            Free(ref _pending, ref _pendingLength);
            _pending = grown;
            _pendingLength = length;
        }

        FrameFormat.Write(_pending.AsSpan(_pendingLength), packet);
        _pendingLength = needed;
    }

    private ReadOnlyMemory<byte> TakeLocked()
    {
        (_inFlight, _inFlightLength, _pending, _pendingLength) = (_pending, _pendingLength, [], 0);
        (_bulkInFlightBytes, _bulkPendingBytes) = (_bulkPendingBytes, 0);
        return _inFlight.AsMemory(0, _inFlightLength);
    }

    private void AdmitWaiters()
    {
        while (!_closed && _waiters.First is { } first && HasRoom(first.Value.Packet.Length))
        {
            Append(first.Value.Packet.Span);
            Wake();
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
