namespace Gossip.Topics;

/// <summary>
/// Counts the threads between the choice of a route and the queueing of their publication, so that a change of routes can wait for those with an
/// outdated one. As in read-copy-update, two counters take turns, and publishers never wait. Thread-safe.
/// </summary>
internal sealed class RouteReferenceCounter
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(1);

    private readonly int[] _counts = new int[2];
    private volatile int _current;

    /// <summary>Returns the argument for <see cref="Exit"/>.</summary>
    public int Enter()
    {
        var counter = _current;
        Interlocked.Increment(ref _counts[counter]);
        return counter;
    }

    public void Exit(int counter) => Interlocked.Decrement(ref _counts[counter]);

    /// <summary>Waits for the threads that entered before this call.</summary>
    public async Task WaitAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        Interlocked.MemoryBarrier(); // a thread that enters unseen must see the changed subscriptions
        for (var counter = 0; counter < _counts.Length; counter++)
        {
            while (Volatile.Read(ref _counts[counter]) > 0)
            {
                _current = 1 - counter;
                await Task.Delay(PollInterval, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
