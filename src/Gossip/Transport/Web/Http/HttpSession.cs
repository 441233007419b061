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
    private static readonly HttpAnswer Impossible = HttpAnswer.Refuse(HttpStatusCode.Conflict, "The offset is not valid for this session.");

    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly ITimer _patience;
    private readonly SendSequence _sent = new();
    private readonly ReceiveSequence _received = new();
    private TaskCompletionSource _change = NewChange();
    private ReadOnlyMemory<byte> _sending;
    private ReadOnlyMemory<byte> _unread;
    private Exception? _end;
    private int _requests;
    private long _lastPush;
    private long _lastPoll;

    public HttpSession(Bits128 id, NodeEndpoint remote, TimeProvider time)
    {
        Id = id;
        RemoteEndpoint = remote;
        _time = time;
        _patience = time.CreateTimer(
            static session => ((HttpSession)session!).End(new TimeoutException($"The peer sent no request for {HttpTiming.SessionTimeout}.")), this, HttpTiming.SessionTimeout, Timeout.InfiniteTimeSpan);
    }

    public Bits128 Id { get; }

    public NodeEndpoint RemoteEndpoint { get; }

    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken) => await WhenAsync<int>(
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
            _sent.Offer(bytes.Length);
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
        _patience.Dispose();
    }

    /// <summary>Answers a request of this session, at once or when there is data for it. An invalid request is refused, and moves no offset.</summary>
    public async Task<HttpAnswer> AnswerAsync(HttpSegment request, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_end is not null)
            {
                return HttpAnswer.NoSession;
            }

            _requests++;
            _patience.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        try
        {
            return request.Kind switch
            {
                HttpSegmentKind.Push => await PushAsync(request, cancellationToken).ConfigureAwait(false),
                HttpSegmentKind.Poll => await PollAsync(request, cancellationToken).ConfigureAwait(false),
                HttpSegmentKind.Close => Close(request),
                _ => HttpAnswer.With(request),
            };
        }
        finally
        {
            lock (_gate)
            {
                if (--_requests == 0 && _end is null)
                {
                    _patience.Change(HttpTiming.SessionTimeout, Timeout.InfiniteTimeSpan);
                }
            }
        }
    }

    /// <summary>Accepts bytes from the client, as soon as the previous ones have been read.</summary>
    private Task<HttpAnswer> PushAsync(HttpSegment request, CancellationToken cancellationToken)
    {
        var turn = NextTurn(ref _lastPush);
        return WhileHeldAsync(() => turn == _lastPush ? TryTake(request) : Acknowledge(request), () => Acknowledge(request), cancellationToken);
    }

    private HttpAnswer? TryTake(in HttpSegment request)
    {
        if (!_unread.IsEmpty && request.Offset + request.Payload.Length > _received.Next)
        {
            return null;
        }

        if (!_received.TryTake(request.Offset, request.Payload.Length, request.IsLast, out var known))
        {
            return Impossible;
        }

        if (known < request.Payload.Length)
        {
            _unread = request.Payload[known..];
        }

        Signal();
        return Acknowledge(request);
    }

    private HttpAnswer Acknowledge(in HttpSegment request) => HttpAnswer.With(new HttpSegment(request.Kind, Id, _received.Next));

    /// <summary>Answers with the bytes that the client has not acknowledged, as soon as there are any.</summary>
    private Task<HttpAnswer> PollAsync(HttpSegment request, CancellationToken cancellationToken)
    {
        var turn = NextTurn(ref _lastPoll);
        return TryAcknowledge(request.Offset)
            ? WhileHeldAsync(() => turn == _lastPoll ? TryGive(request) : HttpAnswer.With(request), () => HttpAnswer.With(request), cancellationToken)
            : Task.FromResult(Impossible);
    }

    private HttpAnswer? TryGive(in HttpSegment request)
    {
        if (_sent.IsAcknowledged)
        {
            return null;
        }

        var rest = _sent.Unacknowledged;
        var bytes = _sending.Slice(_sending.Length - rest, Math.Min(rest, HttpSegment.MaxPayload));
        return HttpAnswer.With(new HttpSegment(request.Kind, Id, _sent.Acknowledged, _sent.IsEnded && bytes.Length == rest, bytes)); // copied here, because the sender reuses its buffer
    }

    private HttpAnswer Close(in HttpSegment request)
    {
        if (!TryAcknowledge(request.Offset))
        {
            return Impossible;
        }

        if (!(_sent.IsEnded && _sent.IsAcknowledged && _received.IsEnded))
        {
            End(new IOException("The peer closed the session."));
        }

        return HttpAnswer.With(request);
    }

    private bool TryAcknowledge(long offset)
    {
        lock (_gate)
        {
            Signal();
            return _sent.TryAcknowledge(offset);
        }
    }

    private long NextTurn(ref long last)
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
            await WhenAsync<bool>(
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
    /// Holds a request until <paramref name="attempt"/> has an answer. If there is none within <see cref="HttpTiming.Hold"/>, returns the result of
    /// <paramref name="otherwise"/>.
    /// </summary>
    private async Task<HttpAnswer> WhileHeldAsync(Func<HttpAnswer?> attempt, Func<HttpAnswer> otherwise, CancellationToken cancellationToken)
    {
        using var hold = new CancellationTokenSource(HttpTiming.Hold, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(hold.Token, cancellationToken);
        try
        {
            return await WhenAsync(() => _end is null ? attempt() : HttpAnswer.NoSession, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            lock (_gate)
            {
                return otherwise();
            }
        }
    }

    /// <summary>Calls <paramref name="attempt"/> under the lock, and again after each change, until it has a result.</summary>
    private async Task<T> WhenAsync<T>(Func<T?> attempt, CancellationToken cancellationToken)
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

                change = _change.Task;
            }

            await change.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private void End(Exception reason)
    {
        lock (_gate)
        {
            _end ??= reason;
            Signal();
        }
    }

    /// <summary>Wakes the tasks that wait for a change. The caller holds the lock.</summary>
    private void Signal()
    {
        var change = _change;
        _change = NewChange();
        change.SetResult();
    }

    private void ThrowIfEnded()
    {
        if (_end is not null)
        {
            throw new IOException(_end.Message, _end);
        }
    }

    private static TaskCompletionSource NewChange() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
