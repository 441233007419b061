namespace Gossip.Tables;

/// <summary>
/// Tracks the highest version number that this node knows, and lets readers wait for a higher one. Nothing is buffered for slow readers. Thread-safe.
/// </summary>
internal sealed class TableVersionFeed
{
    private readonly Lock _gate = new();
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _completed;

    /// <summary>The highest known number, or -1 for none.</summary>
    public long Latest { get; private set; } = -1;

    public void Advance(long number)
    {
        lock (_gate)
        {
            if (number <= Latest)
            {
                return;
            }

            Set(number);
        }
    }

    /// <summary>Forgets the highest known number, and wakes the readers. Call it when the numbers begin anew.</summary>
    public void Reset()
    {
        lock (_gate)
        {
            Set(-1);
        }
    }

    /// <summary>
    /// Lowers the highest known number after a read returned a lower version than expected. That happens when the stored data was lost and recreated with lower
    /// versions. Does nothing if <see cref="Latest"/> differs from <paramref name="expected"/>.
    /// </summary>
    public void LowerIfUnchanged(long expected, long number)
    {
        lock (_gate)
        {
            Latest = Latest == expected ? Math.Min(expected, number) : Latest;
        }
    }

    /// <summary>Gets the current state.</summary>
    /// <param name="latest">The highest known number.</param>
    /// <param name="next">A task that completes when there is a higher number, or when none will come.</param>
    /// <returns>False when no higher number will come.</returns>
    public bool Read(out long latest, out Task next)
    {
        lock (_gate)
        {
            (latest, next) = (Latest, _next.Task);
            return !_completed;
        }
    }

    public void Complete()
    {
        lock (_gate)
        {
            _completed = true;
            _next.TrySetResult();
        }
    }

    private void Set(long number)
    {
        Latest = number;
        if (!_completed)
        {
            _next.TrySetResult();
            _next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }
}
