using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>
/// A connection to a peer. It combines a link (a byte stream) with a queue of outgoing frames, a writer and a reader. The writer drains the queue, and the
/// reader passes received frames to the sink in order. A dialled connection queues frames even before its link is established.
/// </summary>
/// <param name="id">A number that is unique in the table.</param>
/// <param name="dialled">The dialled peer. For an accepted connection, whose peer is not known yet, the default value.</param>
/// <param name="opening">Establishes the link.</param>
/// <param name="table">The table that owns the connection.</param>
[SuppressMessage(
    "Design",
    "CA1001",
    Justification = "The CancellationTokenSource has no timer and is not linked, so there is nothing to release. Disposing it would race with Close.")]
internal sealed class StreamConnection(long id, in NodeEndpoint dialled, ILinkOpening opening, ConnectionTable table) : ITransportConnection
{
    /// <summary>The size in bytes from which a write can delay a probe.</summary>
    private const int LargeWriteBytes = 32 * 1024;

    /// <summary>The time that <see cref="LargeWriteBytes"/> take at 10 Mbit/s.</summary>
    private static readonly TimeSpan SlowWrite = TimeSpan.FromMilliseconds(26);

    /// <summary>How long a connection counts as loaded. Written bytes can still wait in the buffers of the operating system and of proxies.</summary>
    private static readonly TimeSpan LoadDuration = TimeSpan.FromMinutes(1);

    /// <summary>The longest gap in a frame that still counts as arriving. It allows for two retransmissions by TCP, after 200 and 400 ms.</summary>
    private static readonly TimeSpan MaxReceiveGap = TimeSpan.FromMilliseconds(750);

    private readonly TransportOptions _options = table.Options;
    private readonly TransportCounters _counters = table.Counters;
    private readonly ITransportSink _sink = table.Sink;
    private readonly FrameQueue _queue = new(table.Options.SendQueueBytes, table.Options.BulkShareBytes) { Writer = new Strand(table.Options.Scheduler) };
    private readonly ReceiveRoom _room = new(table.Budget, table.Options.Scheduler);
    private readonly CancellationTokenSource _stop = new();
    private object _peer = dialled;
    private Exception? _error;
    private SilenceWatch? _watch;
    private volatile bool _isReplaced;
    private volatile bool _isStopped;
    private bool _established;
    private bool _receivesWholeSegments;
    private bool _hasReceivedFrame;
    private bool _isHandlingFrame;
    private SharedInstant _openedAt = new(Instant.Never);
    private SharedInstant _lastActivityAt = new(Instant.Never);
    private SharedInstant _partReceivedAt = new(Instant.Never); // Never between frames
    private SharedInstant _writingSince = new(Instant.Never);
    private SharedInstant _shutDownAt = new(Instant.Never);
    private SharedInstant _largeWriteAt = new(Instant.Never);

    public long Id => id;

    /// <summary>The dialled endpoint, or the default value if the connection was accepted.</summary>
    public NodeEndpoint Dialled { get; } = dialled;

    public NodeEndpoint Peer
    {
        // Boxed, so that another thread never reads a torn value.
        get => (NodeEndpoint)Volatile.Read(ref _peer);
        set => Volatile.Write(ref _peer, value);
    }

    public NodeEndpoint RemoteEndpoint { get; private set; }

    public NodeId RemoteNode { get; private set; }

    public int LocalPort { get; private set; }

    public bool IsMarked { get; private set; }

    public RemoteEnding Ending { get; private set; }

    private bool IsAccepted => Dialled.IsNone;

    /// <summary>The sink closes a connection whose frame is malformed, or not encrypted with a key of this node.</summary>
    private bool IsStranger => IsAccepted && !HasReceivedFrame;

    /// <summary>Whether the link has ever been established.</summary>
    public bool IsEstablished => Volatile.Read(ref _established);

    public bool HasReceivedFrame => Volatile.Read(ref _hasReceivedFrame);

    public bool IsHandlingFrame => Volatile.Read(ref _isHandlingFrame);

    public bool IsReplaced => _isReplaced;

    public SilenceWatch Watch => _watch ?? CreateWatch();

    /// <inheritdoc cref="ITransport.IsReceivingFrom"/>
    public bool IsReceiving => IsHandlingFrame || IsFrameArriving || (_room.IsWaiting && !IsStranger);

    private bool IsFrameArriving => _partReceivedAt.Value != Instant.Never && !HasExpired(_partReceivedAt.Value, MaxReceiveGap);

    public bool IsLoaded => HasExpired(_writingSince.Value, SlowWrite) || IsRecentLoad(_largeWriteAt.Value) || IsRecentLoad(_partReceivedAt.Value);

    public bool IsStalled => !_receivesWholeSegments && Watch.IsStalled;

    public ConnectionUse Use { get; init; }

    /// <summary>Whether the connection accepts frames. Guarded by the lock of the table.</summary>
    public bool IsOpen { get; set; } = true;

    public bool TrySend(ReadOnlySpan<byte> packet) => TryQueue(new(packet));

    public bool TryQueue(in OutgoingFrame frame)
    {
        SocketTransport.CheckFrameSize(frame.Size, _options);
        return TryEnqueue(frame) == EnqueueResult.Queued;
    }

    public EnqueueResult TryEnqueue(in OutgoingFrame frame)
    {
        Watch.OnSending();
        return _queue.TryEnqueue(frame);
    }

    public void Flush() => _queue.Flush();

    public ValueTask<EnqueueResult> EnqueueAsync(ReadOnlyMemory<byte> packet, CancellationToken cancellationToken)
    {
        Watch.OnSending();
        return _queue.EnqueueAsync(packet, cancellationToken);
    }

    public void OnPeerTrial() => Watch.OnPeerTrial();

    public bool LeadsTo(in NodeEndpoint peer) => Peer == peer || Dialled == peer;

    public void MarkReplaced()
    {
        _isReplaced = true;
        Watch.OnReplaced();
    }

    public void Close(Exception? error)
    {
        // Retire the connection first, so that a sender that finds the queue closed gets another connection on its next attempt.
        table.Retire(this);
        Watch.Stop();
        if (error is null)
        {
            _queue.Close();
            return;
        }

        Interlocked.CompareExchange(ref _error, error, null);
        _queue.Abort(error);
        Stop();
    }

    /// <summary>Runs the connection until it has ended.</summary>
    public async Task RunAsync()
    {
        try
        {
            await RunLinkAsync().ConfigureAwait(false);
            table.Retire(this);
            Watch.Stop();
            ReportUnsent();
            if (_established)
            {
                _sink.OnDisconnected(this, _error);
            }
        }
        finally
        {
            table.Remove(this);
            if (_established)
            {
                _counters.ConnectionsClosed.Add(); // counted last, so that the table has room once the counter shows the close
            }
        }
    }

    /// <summary>Closes the connection when one of its timeouts has passed.</summary>
    /// <param name="isRedundant">Whether frames to the peer use another connection. If so, this connection has the shorter idle timeout.</param>
    public void CheckTimeouts(bool isRedundant)
    {
        if (!_established)
        {
            return; // the dial and the handshake have their own timeout
        }

        // A frame that is still being handled counts as activity.
        var isHandlingFrame = Volatile.Read(ref _isHandlingFrame);
        var idleTimeout = isRedundant ? _options.RedundantIdleTimeout : _options.IdleTimeout;
        if (HasExpired(_writingSince.Value, _options.IdleTimeout))
        {
            Close(new TimeoutException($"A write to the peer did not complete within {_options.IdleTimeout}. The peer may have stopped reading."));
        }
        else if (!isHandlingFrame && HasExpired(_shutDownAt.Value, _options.CloseTimeout))
        {
            Stop();
        }
        else if (!isHandlingFrame && HasStalledWithoutRoom())
        {
            _counters.Oversize.Add();
            Close(new NoReceiveRoomException(table.Budget.Limit));
        }
        else if (IsAccepted && !HasReceivedFrame && HasExpired(_openedAt.Value, _options.FirstFrameTimeout))
        {
            Close(new TimeoutException($"The peer sent no complete frame within {_options.FirstFrameTimeout} after it connected."));
        }
        else if (!isHandlingFrame && _writingSince.Value == Instant.Never && HasExpired(_lastActivityAt.Value, idleTimeout))
        {
            Close(null);
        }
    }

    /// <summary>
    /// Cancels the connection's pending operations. It does so on another thread, because the upper layer's callbacks must not run on the calling thread.
    /// </summary>
    private void Stop()
    {
        _isStopped = true;
        _options.Scheduler.Cancel(_stop);
    }

    /// <summary>Whether the connection has long made no use of room that others need, or is a stranger's that has long waited for room.</summary>
    private bool HasStalledWithoutRoom()
    {
        var progressAt = _partReceivedAt.Value == Instant.Never ? _lastActivityAt.Value : _partReceivedAt.Value;
        var isContending = _room.IsInTheWay || (_room.IsWaiting && IsStranger);
        return isContending && HasExpired(progressAt, _options.FirstFrameTimeout);
    }

    private SilenceWatch CreateWatch()
    {
        Interlocked.CompareExchange(ref _watch, new SilenceWatch(this, table), null);
        return _watch;
    }

    private async Task RunLinkAsync()
    {
        using var link = await OpenAsync().ConfigureAwait(false);
        if (link is not null)
        {
            var writing = _queue.Writer.Start(() => WriteAsync(link));
            await ReadAsync(link).ConfigureAwait(false);
            await Strand.Current(_options.Scheduler).Resume(writing, CancellationToken.None).ConfigureAwait(false);
        }
    }

    private async Task<IByteLink?> OpenAsync()
    {
        using var timeout = new CancellationTokenSource(IsAccepted ? _options.FirstFrameTimeout : _options.DialTimeout, _options.Scheduler.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stop.Token);
        try
        {
            var link = await opening.OpenAsync(linked.Token).ConfigureAwait(false);
            RemoteEndpoint = link.RemoteEndpoint;
            RemoteNode = link.RemoteNode;
            LocalPort = link.LocalPort;
            IsMarked = link.IsMarked;
            _receivesWholeSegments = link.ReceivesWholeSegments;
            var now = _options.TimeProvider.GetInstant();
            _openedAt.Value = now;
            _lastActivityAt.Value = now;
            Watch.OnReceived(now);
            (IsAccepted ? ref _counters.ConnectionsAccepted : ref _counters.ConnectionsDialled).Add();
            Volatile.Write(ref _established, true);
            return link;
        }
        catch (Exception error)
        {
            (IsAccepted ? ref _counters.AcceptErrors : ref _counters.DialsFailed).Add();
            Fail(error is OperationCanceledException ? new SocketException((int)SocketError.TimedOut) : error);
            return null;
        }
    }

    private async Task ReadAsync(IByteLink link)
    {
        using var decoder = new FrameDecoder(_options.MaxFrameSize);
        try
        {
            var hasEndedFrame = false;
            while (true)
            {
                if (!_room.TryReserve(decoder, hasEndedFrame, IsStranger))
                {
                    await _room.WaitAsync(decoder, IsStranger, _stop.Token).ConfigureAwait(false);
                    _partReceivedAt.Value = _options.TimeProvider.GetInstant();
                }

                var count = await link.ReceiveAsync(decoder.GetMemory(), _stop.Token).ConfigureAwait(false);
                if (count == 0)
                {
                    Ending = RemoteEnding.Closed;
                    Close(decoder.IsEmpty ? null : new EndOfStreamException("The peer closed the connection in the middle of a frame."));
                    return;
                }

                Watch.OnReceived(_options.TimeProvider.GetInstant());
                decoder.Advance(count);
                _counters.FrameBytesIn.Add(count);
                hasEndedFrame = await DeliverAsync(decoder).ConfigureAwait(false);
                _partReceivedAt.Value = decoder.IsEmpty ? Instant.Never : _options.TimeProvider.GetInstant();
            }
        }
        catch (OperationCanceledException) when (_isStopped)
        {
            // The caller of Stop has reported the reason.
        }
        catch (Exception error)
        {
            if (error is InvalidDataException)
            {
                _counters.Oversize.Add();
            }

            if (error.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionReset })
            {
                Ending = RemoteEnding.Reset;
            }

            Fail(error);
        }
        finally
        {
            _room.Release();
        }
    }

    private void Fail(Exception error)
    {
        if (error is TlsRefusedException refused && !_isStopped)
        {
            _counters.TlsRefused.Add();
            _sink.OnTlsRefused(Dialled, refused);
        }

        Close(error);
    }

    /// <summary>Returns whether there was a complete frame.</summary>
    private async ValueTask<bool> DeliverAsync(FrameDecoder decoder)
    {
        var hasDelivered = false;
        while (decoder.TryRead(out var packet))
        {
            _counters.FramesIn.Add();
            Volatile.Write(ref _isHandlingFrame, true);
            Volatile.Write(ref _hasReceivedFrame, true);
            await _sink.OnFrameAsync(this, packet, _stop.Token).ConfigureAwait(false);
            _lastActivityAt.Value = _options.TimeProvider.GetInstant();
            Volatile.Write(ref _isHandlingFrame, false);
            hasDelivered = true;
        }

        return hasDelivered;
    }

    private async Task WriteAsync(IByteLink link)
    {
        try
        {
            while (true)
            {
                await _queue.WaitAsync().ConfigureAwait(false); // also completes when Close is called
                var batch = _queue.Take();
                if (batch.IsEmpty)
                {
                    break;
                }

                _writingSince.Value = _options.TimeProvider.GetInstant();
                await link.SendAsync(batch, _stop.Token).ConfigureAwait(false);
                CountSentFrames(batch.Span);
                _lastActivityAt.Value = _options.TimeProvider.GetInstant();
                _writingSince.Value = Instant.Never;
                var (mustYield, hasRoomForBulk) = _queue.Release();
                if (mustYield)
                {
                    await _queue.YieldAsync().ConfigureAwait(false); // lets the thread that called Flush return, instead of writing other senders' frames
                }

                if (hasRoomForBulk)
                {
                    _sink.OnSendSpaceAvailable(this);
                }
            }

            if (!_isStopped)
            {
                await link.CompleteAsync(_stop.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (_isStopped)
        {
            // The caller of Stop has reported the reason.
        }
        catch (Exception error)
        {
            Close(error);
        }

        await _queue.YieldAsync().ConfigureAwait(false); // the upper layer, which is called below, must not run inside Flush
        _writingSince.Value = Instant.Never;
        _shutDownAt.Value = _options.TimeProvider.GetInstant();
        ReportUnsent(); // without waiting for the reader, which can be busy for a long time
    }

    private void CountSentFrames(ReadOnlySpan<byte> frames)
    {
        if (frames.Length >= LargeWriteBytes)
        {
            _largeWriteAt.Value = _options.TimeProvider.GetInstant();
        }

        _counters.FrameBytesOut.Add(frames.Length);
        while (!frames.IsEmpty)
        {
            FrameFormat.TakeFirst(ref frames);
            _counters.FramesOut.Add();
        }
    }

    private void ReportUnsent()
    {
        var error = _error ?? new ConnectionClosedException();
        var frames = _queue.TakeUnsent().Span;
        while (!frames.IsEmpty && Use == ConnectionUse.Shared && !IsReplaced)
        {
            _counters.FramesUndeliverable.Add();
            _sink.OnFrameUndeliverable(Peer, FrameFormat.TakeFirst(ref frames), error);
        }

        _queue.Discard();
    }

    private bool IsRecentLoad(Instant at) => at != Instant.Never && !HasExpired(at, LoadDuration);

    private bool HasExpired(Instant since, TimeSpan timeout) => since != Instant.Never && _options.TimeProvider.Since(since) > timeout;
}
