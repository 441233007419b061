namespace Gossip.Testing;

/// <summary>
/// Holds back the steps of one fast-forward until the cluster has nothing left to do. The nodes report most of their work. The rest, such as code after an
/// <c>await</c>, shows only as a busy thread pool, which other tests share. Not thread-safe.
/// </summary>
/// <param name="clock">The cluster's clock.</param>
/// <param name="areNodesBusy">Whether the nodes report work.</param>
internal sealed class QuiescenceWaiter(TimeProvider clock, Func<bool> areNodesBusy)
{
    /// <summary>How much faster than real time the clock may run while only the thread pool is busy.</summary>
    private const int BusyPoolSpeed = 50;

    /// <summary>The most virtual time that one wait for the thread pool allows. If a wait took long, the pool probably had no processor either.</summary>
    private static readonly TimeSpan MaxBusyPoolLead = TimeSpan.FromMilliseconds(250);

    /// <summary>The longest wait, in real time, for busy nodes. It is limited because a blocked handler may itself be waiting for the clock.</summary>
    private static readonly TimeSpan MaxNodeWait = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a wait spins before it sleeps. The work of most steps takes some microseconds, and a sleep at least a millisecond.</summary>
    private static readonly TimeSpan SpinTime = TimeSpan.FromMilliseconds(0.5);

    /// <summary>Pool threads that stay occupied for this much real time no longer count as work. Test runners block some for a whole test.</summary>
    private static readonly TimeSpan BlockedAfter = TimeSpan.FromSeconds(1);

    private long _periodStart = TimeProvider.System.GetTimestamp();
    private int _fewestInPeriod = int.MaxValue;
    private int _blockedThreads;

    /// <summary>The virtual time up to which the busy pool has been waited for, or null if the pool was idle at the last step.</summary>
    private long? _ignoresPoolUntil;

    /// <summary>Waits until the cluster has nothing left to do at the current virtual time.</summary>
    /// <returns>True if the cluster is idle; false if the wait timed out.</returns>
    public bool Wait(CancellationToken cancellationToken)
    {
        var started = TimeProvider.System.GetTimestamp();
        var lastBusy = started;
        var spin = default(SpinWait);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var now = TimeProvider.System.GetTimestamp();
            var waited = TimeProvider.System.GetElapsedTime(started, now);
            var sleeps = waited > SpinTime;
            if (areNodesBusy())
            {
                lastBusy = now;
                if (waited > MaxNodeWait)
                {
                    return false;
                }
            }
            else if (IsPoolIdle(now))
            {
                _ignoresPoolUntil = null;
                return true;
            }
            else if (clock.GetTimestamp() < _ignoresPoolUntil)
            {
                return false;
            }
            else if (TimeProvider.System.GetElapsedTime(lastBusy, now) is var waitedForPool && waitedForPool > SpinTime)
            {
                _ignoresPoolUntil = clock.GetTimestamp() + Math.Min(waitedForPool.Ticks * BusyPoolSpeed, MaxBusyPoolLead.Ticks);
                return false;
            }
            else
            {
                sleeps |= _ignoresPoolUntil is not null; // other tests may keep the pool busy all the time
            }

            if (sleeps)
            {
#pragma warning disable RS0030 // The fast-forward has a thread of its own.
                Thread.Sleep(1);
#pragma warning restore RS0030
            }
            else
            {
                spin.SpinOnce(sleep1Threshold: -1);
            }
        }
    }

    private bool IsPoolIdle(long now)
    {
        var hasQueuedWork = ThreadPool.PendingWorkItemCount > 0;
        ThreadPool.GetMaxThreads(out var max, out _);
        ThreadPool.GetAvailableThreads(out var available, out _);
        var occupied = max - available;
        _blockedThreads = Math.Min(_blockedThreads, occupied);
        if (TimeProvider.System.GetElapsedTime(_periodStart, now) > BlockedAfter)
        {
            // A period without a sample, in which the nodes were always busy, shows nothing.
            _blockedThreads = _fewestInPeriod == int.MaxValue ? 0 : Math.Min(_fewestInPeriod, occupied);
            _periodStart = now;
            _fewestInPeriod = int.MaxValue;
        }

        _fewestInPeriod = Math.Min(_fewestInPeriod, occupied);
        return !hasQueuedWork && occupied == _blockedThreads;
    }
}
