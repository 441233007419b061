using System.Net;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>
/// The server side of an HTTP session, which carries a byte stream over plain requests. The client sends bytes with push requests, and fetches bytes
/// with poll requests (long polling). The session buffers the bytes of one push until they are read. Outgoing bytes stay in the caller's buffer, so
/// <see cref="SendAsync"/> waits until the client has acknowledged them. If pushes or polls overlap, only the latest of each kind is served, because the client
/// has abandoned the earlier ones.
/// </summary>
internal sealed class HttpSession : IByteLink
{
    private static readonly HttpAnswer InvalidOffset = HttpAnswer.Error(HttpStatusCode.Conflict, "The offset is not valid for this session.");

    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly ITimer _idleTimer;
    private readonly SendSequence _sent = new();
    private readonly ReceiveSequence _received = new();
    private TaskCompletionSource _stateChanged = CreateSignal();
    private ReadOnlyMemory<byte> _sending;
    private ReadOnlyMemory<byte> _unread;
    private Exception? _endReason;
    private int _activeRequests;
    private long _lastPushId;
    private long _lastPollId;

    public HttpSession(Bits128 id, NodeEndpoint remote, TimeProvider time)
    {
        Id = id;
        RemoteEndpoint = remote;
        _time = time;
        _idleTimer = time.CreateTimer(
            static session => ((HttpSession)session!).End(new TimeoutException($"The peer sent no request for {HttpTiming.SessionTimeout}.")),
            this,
            HttpTiming.SessionTimeout,
            Timeout.InfiniteTimeSpan);
    }

    public Bits128 Id { get; }

    public NodeEndpoint RemoteEndpoint { get; }

    public bool ReceivesWholeSegments => true;

    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken) => await WaitForResultAsync<int>(
        () =>
        {
            if (_unread.IsEmpty && !_received.IsEnded)
            {
                ThrowIfEnded();
                return null;
            }

            var count = Math.Min(buffer.Length, _unread.Length);
            _unread[..count].CopyTo(buffer);
            _unread = _unread[count..];
            Signal();
            return count;
        },
        cancellationToken).ConfigureAwait(false);

    public ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            ThrowIfEnded();
            _sending = bytes;
            _sent.Add(bytes.Length);
            Signal();
        }

        return WhenAcknowledgedAsync(cancellationToken);
    }

    public ValueTask CompleteAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            _sent.End();
            Signal();
        }

        return WhenAcknowledgedAsync(cancellationToken);
    }

    public void Dispose()
    {
        End(new ObjectDisposedException(nameof(HttpSession)));
        _idleTimer.Dispose();
    }

    /// <summary>Answers a request of this session, at once or when there is data for it. An invalid request is refused, and moves no offset.</summary>
    public async Task<HttpAnswer> AnswerAsync(HttpSegment request, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_endReason is not null)
            {
                return HttpAnswer.NoSession;
            }

            _activeRequests++;
            _idleTimer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        try
        {
            return request.Kind switch
            {
                HttpSegmentKind.Push => await PushAsync(request, cancellationToken).ConfigureAwait(false),
                HttpSegmentKind.Poll => await PollAsync(request, cancellationToken).ConfigureAwait(false),
                HttpSegmentKind.Close => Close(request),
                _ => HttpAnswer.Ok(request),
            };
        }
        finally
        {
            lock (_gate)
            {
                if (--_activeRequests == 0 && _endReason is null)
                {
                    _idleTimer.Change(HttpTiming.SessionTimeout, Timeout.InfiniteTimeSpan);
                }
            }
        }
    }

    /// <summary>Accepts bytes from the client, as soon as the previous ones have been read.</summary>
    private Task<HttpAnswer> PushAsync(HttpSegment request, CancellationToken cancellationToken)
    {
        var requestId = NextRequestId(ref _lastPushId);
        return HoldRequestAsync(() => requestId == _lastPushId ? TryAnswerPush(request) : Acknowledge(request), () => Acknowledge(request), cancellationToken);
    }

    private HttpAnswer? TryAnswerPush(in HttpSegment request)
    {
        if (!_unread.IsEmpty && request.Offset + request.Payload.Length > _received.Next)
        {
            return null;
        }

        if (!_received.TryAdd(request.Offset, request.Payload.Length, request.IsLast, out var duplicateCount))
        {
            return InvalidOffset;
        }

        if (duplicateCount < request.Payload.Length)
        {
            _unread = request.Payload[duplicateCount..];
        }

        Signal();
        return Acknowledge(request);
    }

    private HttpAnswer Acknowledge(in HttpSegment request) => HttpAnswer.Ok(new HttpSegment(request.Kind, Id, _received.Next));

    /// <summary>Answers with the bytes that the client has not acknowledged, as soon as there are any.</summary>
    private Task<HttpAnswer> PollAsync(HttpSegment request, CancellationToken cancellationToken)
    {
        var requestId = NextRequestId(ref _lastPollId);
        return TryAcknowledge(request.Offset)
            ? HoldRequestAsync(
                () => requestId == _lastPollId ? TryAnswerPoll(request) : HttpAnswer.Ok(request), () => HttpAnswer.Ok(request), cancellationToken)
            : Task.FromResult(InvalidOffset);
    }

    private HttpAnswer? TryAnswerPoll(in HttpSegment request)
    {
        if (_sent.IsAcknowledged)
        {
            return null;
        }

        var rest = _sent.Unacknowledged;
        var bytes = _sending.Slice(_sending.Length - rest, Math.Min(rest, HttpSegment.MaxPayload));

        // Copied here, because the sender reuses its buffer.
        return HttpAnswer.Ok(new HttpSegment(request.Kind, Id, _sent.Acknowledged, _sent.IsEnded && bytes.Length == rest, bytes));
    }

    private HttpAnswer Close(in HttpSegment request)
    {
        if (!TryAcknowledge(request.Offset))
        {
            return InvalidOffset;
        }

        if (!(_sent.IsEnded && _sent.IsAcknowledged && _received.IsEnded))
        {
            End(new IOException("The peer closed the session."));
        }

        return HttpAnswer.Ok(request);
    }

    private bool TryAcknowledge(long offset)
    {
        lock (_gate)
        {
            Signal();
            return _sent.TryAcknowledge(offset);
        }
    }

    private long NextRequestId(ref long last)
    {
        lock (_gate)
        {
            Signal();
            return ++last;
        }
    }

    private async ValueTask WhenAcknowledgedAsync(CancellationToken cancellationToken)
    {
        try
        {
            await WaitForResultAsync<bool>(
                () =>
                {
                    if (_sent.IsAcknowledged)
                    {
                        _sending = default;
                        return true;
                    }

                    ThrowIfEnded();
                    return null;
                },
                cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException error)
        {
            End(error); // the sender reuses its buffer, so this session must not read it any more
            throw;
        }
    }

    /// <summary>
    /// Holds a request until <paramref name="attempt"/> has an answer. If there is none within <see cref="HttpTiming.HoldTimeout"/>, returns the result of
    /// <paramref name="onTimeout"/>.
    /// </summary>
    private async Task<HttpAnswer> HoldRequestAsync(Func<HttpAnswer?> attempt, Func<HttpAnswer> onTimeout, CancellationToken cancellationToken)
    {
        using var hold = new CancellationTokenSource(HttpTiming.HoldTimeout, _time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(hold.Token, cancellationToken);
        try
        {
            return await WaitForResultAsync(() => _endReason is null ? attempt() : HttpAnswer.NoSession, linked.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            lock (_gate)
            {
                return onTimeout();
            }
        }
    }

    /// <summary>Calls <paramref name="attempt"/> under the lock, and again after each change, until it has a result.</summary>
    private async Task<T> WaitForResultAsync<T>(Func<T?> attempt, CancellationToken cancellationToken)
        where T : struct
    {
        while (true)
        {
            Task change;
            lock (_gate)
            {
                if (attempt() is { } result)
                {
                    return result;
                }

                change = _stateChanged.Task;
            }

            await change.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private void End(Exception reason)
    {
        lock (_gate)
        {
            _endReason ??= reason;
            Signal();
        }
    }

    /// <summary>Wakes the tasks that wait for a change. The caller holds the lock.</summary>
    private void Signal()
    {
        var change = _stateChanged;
        _stateChanged = CreateSignal();
        change.SetResult();
    }

    private void ThrowIfEnded()
    {
        if (_endReason is not null)
        {
            throw new IOException(_endReason.Message, _endReason);
        }
    }

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
