using System.Net;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>
/// The client side of an HTTP session, which carries a byte stream over plain HTTP requests, for networks that allow nothing else. Push requests send bytes,
/// and poll requests wait for bytes from the server. At most one request of each kind is in flight. A lost request is retried.
/// </summary>
internal sealed class HttpLink : IByteLink
{
    private const int BothDirections = 2;
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(2);

    private readonly HttpExchange _exchange;
    private readonly Bits128 _session;
    private readonly TimeProvider _time;
    private readonly SendSequence _sent = new();
    private readonly ReceiveSequence _received = new();
    private readonly ITimer _keepAliveTimer;
    private ReadOnlyMemory<byte> _unread;
    private bool _isPolling;
    private int _endedDirections;

    private HttpLink(HttpExchange exchange, Bits128 session, NodeEndpoint peer, TimeProvider time)
    {
        _exchange = exchange;
        _session = session;
        _time = time;
        RemoteEndpoint = peer;
        _keepAliveTimer = time.CreateTimer(static link => ((HttpLink)link!).SendKeepAlive(), this, HttpTiming.HoldTimeout, HttpTiming.HoldTimeout);
    }

    public NodeEndpoint RemoteEndpoint { get; }

    public bool ReceivesWholeSegments => true;

    /// <summary>Opens a session with a node. Throws the same exceptions as <see cref="HttpExchange.SendAsync"/>.</summary>
    public static async Task<HttpLink> OpenAsync(HttpExchange exchange, NodeEndpoint peer, TimeProvider time, CancellationToken cancellationToken)
    {
        var opened = await exchange.SendAsync(new HttpSegment(HttpSegmentKind.Open, Session: 0), cancellationToken).ConfigureAwait(false);
        return new HttpLink(exchange, opened.Session, peer, time);
    }

    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        while (_unread.IsEmpty && !_received.IsEnded)
        {
            Volatile.Write(ref _isPolling, true);
            var answer = await SendWithRetryAsync(new HttpSegment(HttpSegmentKind.Poll, _session, _received.Next), cancellationToken).ConfigureAwait(false);
            Volatile.Write(ref _isPolling, false);
            if (!_received.TryAdd(answer.Offset, answer.Payload.Length, answer.IsLast, out var duplicateCount))
            {
                throw new InvalidDataException("The server skipped bytes of the session.");
            }

            _unread = answer.Payload[duplicateCount..];
            if (_received.IsEnded)
            {
                await OnDirectionEndedAsync().ConfigureAwait(false);
            }
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        _sent.Add(bytes.Length);
        while (!_sent.IsAcknowledged)
        {
            var rest = bytes[^_sent.Unacknowledged..];
            await PushAsync(rest[..Math.Min(rest.Length, HttpSegment.MaxPayload)], isLast: false, cancellationToken).ConfigureAwait(false);
        }
    }

    public async ValueTask CompleteAsync(CancellationToken cancellationToken)
    {
        _sent.End();
        while (!_sent.IsAcknowledged)
        {
            await PushAsync(default, isLast: true, cancellationToken).ConfigureAwait(false);
        }

        await OnDirectionEndedAsync().ConfigureAwait(false);
    }

    public void Dispose()
    {
        _keepAliveTimer.Dispose();
        if (Volatile.Read(ref _endedDirections) < BothDirections)
        {
            _ = SendBestEffortAsync(HttpSegmentKind.Close); // otherwise the server would wait for this side until its timeout
        }
    }

    private async Task PushAsync(ReadOnlyMemory<byte> bytes, bool isLast, CancellationToken cancellationToken)
    {
        var answer = await SendWithRetryAsync(new HttpSegment(HttpSegmentKind.Push, _session, _sent.Acknowledged, isLast, bytes), cancellationToken)
            .ConfigureAwait(false);
        if (!_sent.TryAcknowledge(answer.Offset))
        {
            throw new InvalidDataException("The server acknowledged bytes that were never sent.");
        }
    }

    /// <summary>
    /// Records that one direction has ended. When both have ended, sends the close request, which acknowledges the end of the server's data.
    /// </summary>
    private Task OnDirectionEndedAsync() =>
        Interlocked.Increment(ref _endedDirections) == BothDirections ? SendBestEffortAsync(HttpSegmentKind.Close) : Task.CompletedTask;

    /// <summary>
    /// Sends a keep-alive unless a poll is outstanding. Polling stops while the reader is busy, and the server ends a session that receives no requests.
    /// </summary>
    private void SendKeepAlive()
    {
        if (!Volatile.Read(ref _isPolling))
        {
            _ = SendBestEffortAsync(HttpSegmentKind.KeepAlive);
        }
    }

    private async Task SendBestEffortAsync(HttpSegmentKind kind)
    {
        try
        {
            await _exchange.SendAsync(new HttpSegment(kind, _session, _received.Next), CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // Not retried. If the server receives no further request, it ends the session after its timeout.
        }
    }

    private async Task<HttpSegment> SendWithRetryAsync(HttpSegment segment, CancellationToken cancellationToken)
    {
        var start = _time.GetInstant();
        for (var delay = InitialRetryDelay; ; delay = 2 * delay < MaxRetryDelay ? 2 * delay : MaxRetryDelay)
        {
            try
            {
                return await _exchange.SendAsync(segment, cancellationToken).ConfigureAwait(false);
            }
            catch (IOException error) when (IsTransient(error) && _time.Since(start) < HttpTiming.SessionTimeout)
            {
                await Task.Delay(delay, _time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Whether a request may succeed if it is retried. That holds for a lost request, and for the statuses that a proxy returns while its server is slow or
    /// restarting.
    /// </summary>
    private static bool IsTransient(IOException error) => error is not LinkRefusedException refused
        || refused.Status is HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests or HttpStatusCode.BadGateway
            or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout;
}
