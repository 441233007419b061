namespace Gossip.Tables;

/// <summary>
/// The highest version number that this node knows, with a way to wait for a higher one. A slow reader costs no memory. May be called from
/// any thread.
/// </summary>
internal sealed class TableVersionFeed
{
    private readonly Lock _gate = new();
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _completed;

    /// <summary>The highest known number, or -1 for none.</summary>
    public long Latest { get; private set; } = -1;

    public void Learn(long number)
    {
        lock (_gate)
        {
            if (number <= Latest)
            {
                return;
            }

            Latest = number;
            if (!_completed)
            {
                _next.TrySetResult();
                _next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }
    }

    /// <summary>
    /// Lowers the highest known number when a read expected it but returned a lower one. A new register has then replaced the one with the expected number.
    /// </summary>
    public void Correct(long expected, long number)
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
}
