using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>
/// A connection to a peer. It opens and closes a link (a byte stream), and runs a <see cref="ConnectionReader"/> and a
/// <see cref="ConnectionWriter"/> on it. A dialled connection queues frames even before its link is established.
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
    private readonly TransportOptions _options = table.Options;
    private readonly TransportCounters _counters = table.Counters;
    private readonly ITransportSink _sink = table.Sink;
    private readonly FrameQueue _queue = new(table.Options.SendQueueBytes, table.Options.BulkShareBytes) { Writer = new Strand(table.Options.Scheduler) };
    private readonly ConnectionActivity _activity = new(table.Options.TimeProvider);
    private readonly CancellationTokenSource _stop = new();
    private object _peer = dialled;
    private Exception? _error;
    private SilenceMonitor? _watch;
    private ConnectionReader? _reader; // null until the link is established
    private volatile bool _isReplaced;
    private volatile bool _isStopped;
    private bool _receivesWholeSegments;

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

    public RemoteCloseKind Ending { get; private set; }

    public bool IsAccepted => Dialled.IsNone;

    /// <summary>Whether the link has ever been established.</summary>
    public bool IsEstablished => Reader is not null;

    public bool HasReceivedFrame => Reader is { HasReceivedFrame: true };

    public bool IsHandlingFrame => Reader is { IsHandlingFrame: true };

    public bool IsReplaced => _isReplaced;

    public SilenceMonitor Watch => _watch ?? CreateWatch();

    /// <inheritdoc cref="ITransport.IsReceivingFrom"/>
    public bool IsReceiving => Reader is { IsReceiving: true };

    public bool IsLoaded => _activity.IsLoaded;

    public bool IsStalled => !_receivesWholeSegments && Watch.IsStalled;

    public ConnectionPurpose Use { get; init; }

    /// <summary>Whether the connection accepts frames. Guarded by the lock of the table.</summary>
    public bool IsOpen { get; set; } = true;

    private ConnectionReader? Reader => Volatile.Read(ref _reader);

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
            if (IsEstablished)
            {
                _sink.OnDisconnected(this, _error);
            }
        }
        finally
        {
            table.Remove(this);
            if (IsEstablished)
            {
                _counters.ConnectionsClosed.Add(); // counted last, so that the table has room once the counter shows the close
            }
        }
    }

    /// <summary>Closes the connection when one of its timeouts has passed.</summary>
    /// <param name="isRedundant">Whether frames to the peer use another connection. If so, this connection has the shorter idle timeout.</param>
    public void CheckTimeouts(bool isRedundant)
    {
        if (Reader is not { } reader)
        {
            return; // the dial and the handshake have their own timeout
        }

        // A frame that is still being handled counts as activity.
        var isHandlingFrame = reader.IsHandlingFrame;
        var idleTimeout = isRedundant ? _options.RedundantIdleTimeout : _options.IdleTimeout;
        if (_activity.IsWritingFor(_options.IdleTimeout))
        {
            Close(new TimeoutException($"A write to the peer did not complete within {_options.IdleTimeout}. The peer may have stopped reading."));
        }
        else if (!isHandlingFrame && _activity.IsShutDownFor(_options.CloseTimeout))
        {
            Stop();
        }
        else if (!isHandlingFrame && reader.HasStalledWithoutRoom())
        {
            _counters.Oversize.Add();
            Close(new ReceiveBudgetException(table.Budget.Limit));
        }
        else if (reader.IsUnauthenticated && _activity.IsOpenFor(_options.FirstFrameTimeout))
        {
            Close(new TimeoutException($"The peer sent no complete frame within {_options.FirstFrameTimeout} after it connected."));
        }
        else if (!isHandlingFrame && _activity.IsIdleFor(idleTimeout))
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

    private SilenceMonitor CreateWatch()
    {
        Interlocked.CompareExchange(ref _watch, new SilenceMonitor(this, table), null);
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
            _activity.OnOpened(now);
            Watch.OnReceived(now);
            (IsAccepted ? ref _counters.ConnectionsAccepted : ref _counters.ConnectionsDialled).Add();
            Volatile.Write(ref _reader, new ConnectionReader(this, _activity, table));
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
        try
        {
            var isBetweenFrames = await Reader!.ReadToEndAsync(link, _stop.Token).ConfigureAwait(false);
            Ending = RemoteCloseKind.Closed;
            Close(isBetweenFrames ? null : new EndOfStreamException("The peer closed the connection in the middle of a frame."));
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
                Ending = RemoteCloseKind.Reset;
            }

            Fail(error);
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

    private async Task WriteAsync(IByteLink link)
    {
        try
        {
            await new ConnectionWriter(this, _queue, _activity, table).DrainAsync(link, _stop.Token).ConfigureAwait(false);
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
        _activity.OnWriterEnded();
        ReportUnsent(); // without waiting for the reader, which can be busy for a long time
    }

    private void ReportUnsent()
    {
        var error = _error ?? new ConnectionClosedException();
        var frames = _queue.TakeUnsent().Span;
        while (!frames.IsEmpty && Use == ConnectionPurpose.Shared && !IsReplaced)
        {
            _counters.FramesUndeliverable.Add();
            _sink.OnFrameUndeliverable(Peer, FrameFormat.TakeFirst(ref frames), error);
        }

        _queue.Discard();
    }
}
