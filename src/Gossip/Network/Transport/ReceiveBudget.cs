namespace Gossip.Transport;

/// <summary>
/// Limits the memory in which all connections of a node receive large frames. A connection reserves the room for a whole frame, and does not read while it
/// waits for that. Thread-safe.
/// </summary>
/// <remarks>
/// An unauthenticated peer, which has yet to deliver an accepted frame, must not make a peer wait, so all unauthenticated peers share half of the limit. Slow
/// uploads must not hold up ordinary writes and the lease renewals behind them, so an eighth is kept for a peer's modest frames, which also pass the queue.
/// </remarks>
internal sealed class ReceiveBudget(int limit)
{
    public const int ModestBytes = 256 * 1024;

    private readonly Lock _gate = new();
    private readonly List<Request> _waiting = []; // the modest ones first, and otherwise the oldest
    private volatile bool _hasWaiting;
    private int _used;
    private int _usedByStrangers;

    /// <summary>A quarter of the process's memory, so that only a small heap makes its peers wait.</summary>
    public static int DefaultLimit { get; } = (int)Math.Clamp(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4, 32 << 20, 1 << 30);

    public int Limit => limit;

    public bool HasWaiting => _hasWaiting;

    /// <summary>Changes a reservation, unless it grows and there is no room, or others wait for that room.</summary>
    public bool TryResize(Reservation reservation, int bytes, bool isUnauthenticated)
    {
        lock (_gate)
        {
            var request = new Request(reservation, bytes, isUnauthenticated, Granted: null);
            var isNext = request.IsModest || !_waiting.Exists(IsWithinShare);
            var mayGrow = isNext && IsWithinShare(request) && IsWithinLimit(request);
            if (bytes > reservation.Bytes && !mayGrow)
            {
                return false;
            }

            Apply(request);
            GrantInOrder();
            return true;
        }
    }

    /// <summary>Enlarges a reservation. The task completes when there is room.</summary>
    public Task GrowAsync(Reservation reservation, int bytes, bool isUnauthenticated)
    {
        lock (_gate)
        {
            var granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var request = new Request(reservation, bytes, isUnauthenticated, granted);
            _waiting.Insert(request.IsModest ? _waiting.TakeWhile(static other => other.IsModest).Count() : _waiting.Count, request);
            GrantInOrder();
            return granted.Task;
        }
    }

    /// <summary>Gives back all room of a connection that has ended, and ends its wait.</summary>
    public void Release(Reservation reservation)
    {
        lock (_gate)
        {
            _waiting.RemoveAll(request => request.Reservation == reservation);
            Apply(new Request(reservation, Bytes: 0, IsUnauthenticated: false, Granted: null));
            GrantInOrder();
        }
    }

    private bool IsWithinLimit(Request request) => _used - request.Reservation.Bytes + request.Bytes <= (request.IsModest ? limit : limit - (limit / 8));

    private bool IsWithinShare(Request request) =>
        !request.IsUnauthenticated || _usedByStrangers - request.Reservation.BytesAsStranger + request.Bytes <= limit / 2;

    /// <summary>Stops at the first request that lacks room, so that small frames cannot overtake a large one for ever.</summary>
    private void GrantInOrder()
    {
        while (_waiting.Count > 0 && _waiting.Find(IsWithinShare) is { } next && IsWithinLimit(next))
        {
            _waiting.Remove(next);
            Apply(next);
            next.Granted!.SetResult();
        }

        _hasWaiting = _waiting.Count > 0;
    }

    private void Apply(Request request)
    {
        var reservation = request.Reservation;
        var asStranger = request.IsUnauthenticated ? request.Bytes : 0;
        _used += request.Bytes - reservation.Bytes;
        _usedByStrangers += asStranger - reservation.BytesAsStranger;
        reservation.Bytes = request.Bytes;
        reservation.BytesAsStranger = asStranger;
    }

    /// <summary>The room of one connection. Only the budget changes it.</summary>
    public sealed class Reservation
    {
        public int Bytes { get; set; }

        public int BytesAsStranger { get; set; }
    }

    private sealed record Request(Reservation Reservation, int Bytes, bool IsUnauthenticated, TaskCompletionSource? Granted)
    {
        public bool IsModest => !IsUnauthenticated && Bytes <= ModestBytes;
    }
}
