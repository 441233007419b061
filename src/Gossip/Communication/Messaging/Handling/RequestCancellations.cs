using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// The cancellation token sources of received requests that are waiting or being handled. One timer serves all timeouts: few requests reach theirs, and a
/// timer per request would cost more than handling a small request. Thread-safe.
/// </summary>
internal sealed class RequestCancellations
{
    private readonly Lock _gate = new();
    private readonly Dictionary<RequestKey, Request> _open = [];
    private readonly DeadlineQueue<Request> _deadlines = new();
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private Instant _timerDueAt = Instant.Never;

    public RequestCancellations(TimeProvider time)
    {
        _time = time;
        _timer = time.CreateTimer(static requests => ((RequestCancellations)requests!).Expire(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Cancels a token source. Its callbacks are application code, so they run on another thread, and their exceptions are ignored.</summary>
    public static void Cancel(CancellationTokenSource source) => _ = source.CancelAsync().ContinueWith(
        static task => _ = task.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);

    /// <summary>Creates the token source of a request. It fires when the sender cancels the request, the timeout expires, or the node stops.</summary>
    public CancellationTokenSource Open(in RequestKey key, Instant arrived, TimeSpan timeout)
    {
        var request = new Request(key) { Deadline = arrived + timeout };
        lock (_gate)
        {
            // A sender that has dropped its state for this node reuses sequence numbers.
            // Such a sender has stopped waiting for the earlier request with this number, so that request is cancelled.
            if (!_open.TryAdd(key, request))
            {
                Abandon(_open[key]);
                _open.Add(key, request);
            }

            _deadlines.Add(request);
            Arm(request.Deadline);
        }

        return request.Source;
    }

    /// <summary>Forgets a request that was handled or refused.</summary>
    public void Close(in RequestKey key, CancellationTokenSource source)
    {
        lock (_gate)
        {
            if (!_open.Remove(key, out var request))
            {
                return;
            }

            if (request.Source == source)
            {
                _deadlines.Remove(request);
            }
            else
            {
                _open.Add(key, request); // the entry belongs to a later request with the same number
            }
        }
    }

    /// <summary>Cancels a request whose sender has stopped waiting.</summary>
    public void Cancel(in RequestKey key)
    {
        lock (_gate)
        {
            if (_open.TryGetValue(key, out var request))
            {
                Abandon(request);
            }
        }
    }

    /// <summary>Cancels all requests, because the node stops.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            CancelUntil(Instant.Never);
            _timerDueAt = Instant.LongAgo; // no deadline is earlier, so the timer is never used again
            _timer.Dispose();
        }
    }

    private void Expire()
    {
        lock (_gate)
        {
            if (_timerDueAt != Instant.LongAgo)
            {
                _timerDueAt = Instant.Never;
                Arm(CancelUntil(_time.GetInstant()));
            }
        }
    }

    /// <summary>Cancels the requests whose deadline is at or before <paramref name="time"/>. Returns the earliest remaining deadline.</summary>
    private Instant CancelUntil(Instant time)
    {
        while (_deadlines.TryPeekExpired(time, out var request))
        {
            Abandon(request);
        }

        return _deadlines.EarliestDeadline;
    }

    private void Abandon(Request request)
    {
        _open.Remove(request.Key);
        _deadlines.Remove(request);
        Cancel(request.Source);
    }

    private void Arm(Instant deadline)
    {
        if (deadline < _timerDueAt)
        {
            _timerDueAt = deadline;
            _timer.FireAfter(deadline - _time.GetInstant());
        }
    }

    private sealed class Request(RequestKey key) : DeadlineQueueNode
    {
        public RequestKey Key => key;

        public CancellationTokenSource Source { get; } = new();
    }
}

/// <summary>Identifies a received request.</summary>
internal readonly record struct RequestKey(NodeInstance Sender, ulong Sequence);
