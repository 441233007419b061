namespace Gossip.Transport;

/// <summary>
/// Limits the memory in which all connections of a node receive large frames. A connection reserves the room for a whole frame, and does not read while it
/// waits for that. Connections whose peer has not identified itself share half of the limit, so they cannot make a member wait. Thread-safe.
/// </summary>
internal sealed class ReceiveBudget(int limit)
{
    private readonly Lock _gate = new();
    private readonly List<Request> _waiting = []; // oldest first
    private volatile bool _hasWaiting;
    private int _used;
    private int _usedByStrangers;

    public int Limit => limit;

    public bool HasWaiting => _hasWaiting;

    /// <summary>Changes a reservation, unless it grows and there is no room, or others wait for that room.</summary>
    public bool TryResize(Reservation reservation, int bytes, bool isStranger)
    {
        lock (_gate)
        {
            var request = new Request(reservation, bytes, isStranger, Granted: null);
            var mayGrow = !_waiting.Exists(IsWithinShare) && IsWithinShare(request) && IsWithinLimit(request);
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
    public Task GrowAsync(Reservation reservation, int bytes, bool isStranger)
    {
        lock (_gate)
        {
            var granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Add(new Request(reservation, bytes, isStranger, granted));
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
            Apply(new Request(reservation, Bytes: 0, IsStranger: false, Granted: null));
            GrantInOrder();
        }
    }

    private bool IsWithinLimit(Request request) => _used - request.Reservation.Bytes + request.Bytes <= limit;

    private bool IsWithinShare(Request request) =>
        !request.IsStranger || _usedByStrangers - request.Reservation.BytesAsStranger + request.Bytes <= limit / 2;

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
        var asStranger = request.IsStranger ? request.Bytes : 0;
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

    private sealed record Request(Reservation Reservation, int Bytes, bool IsStranger, TaskCompletionSource? Granted);
}
