namespace Gossip.Topics;

/// <summary>
/// The calls that wait until other nodes have a version of this node's subscriptions. A confirmation wakes only the calls that it completes, so many
/// calls at once cost no more than one after the other. The owner holds <see cref="Gate"/> for every member except <see cref="WaitAsync"/>.
/// </summary>
internal sealed class VersionWaiters(TimeProvider time, CancellationToken stopped)
{
    private readonly SortedSet<Waiter> _waiters = new(Comparer<Waiter>.Create(static (a, b) => a.Key.CompareTo(b.Key)));
    private long _lastNumber;

    public Lock Gate { get; } = new();

    /// <summary>The highest version for which a call waits, or 0.</summary>
    public ulong Awaited => _waiters.Max?.Key.Version ?? 0;

    /// <summary>Waits for <see cref="Release"/> with this version or a later one. Returns false after the timeout.</summary>
    /// <param name="version">The version.</param>
    /// <param name="timeout">The longest wait.</param>
    /// <param name="start">Called without the lock, as soon as <see cref="Awaited"/> includes this call.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="OperationCanceledException">The caller cancelled.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    public async Task<bool> WaitAsync(ulong version, TimeSpan timeout, Action start, CancellationToken cancellationToken)
    {
        var waiter = new Waiter((version, Interlocked.Increment(ref _lastNumber)));
        lock (Gate)
        {
            _waiters.Add(waiter);
        }

        try
        {
            start();
            using var registration = stopped.UnsafeRegister(static waiter => ((Waiter)waiter!).TrySetCanceled(CancellationToken.None), waiter);
            await waiter.Task.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (waiter.Task.IsCompletedSuccessfully)
            {
                return true;
            }

            cancellationToken.ThrowIfCancellationRequested();
            return stopped.IsCancellationRequested ? throw new GossipStoppedException() : false;
        }
        finally
        {
            if (!waiter.Task.IsCompletedSuccessfully)
            {
                lock (Gate)
                {
                    _waiters.Remove(waiter);
                }
            }
        }
    }

    public void Release(ulong confirmed)
    {
        while (_waiters.Min is { } first && first.Key.Version <= confirmed)
        {
            _waiters.Remove(first);
            first.TrySetResult();
        }
    }

    private sealed class Waiter((ulong Version, long Number) key) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public (ulong Version, long Number) Key => key;
    }
}
