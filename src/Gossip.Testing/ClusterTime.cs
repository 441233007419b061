using Gossip.Transport;

namespace Gossip.Testing;

/// <summary>
/// Advances the clock of a cluster: with real time, or on request as fast as the nodes can follow. Fast steps wait for packets and busy nodes, and
/// real-time steps are short. So a slow or halted process makes no node look dead.
/// </summary>
internal sealed class ClusterTime : IAsyncDisposable
{
    /// <summary>The interval between two steps while the clock follows real time.</summary>
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(5);

    /// <summary>The longest step when work of the nodes may be unfinished. It is far below the timeouts of the protocol.</summary>
    private static readonly TimeSpan CarefulStep = TimeSpan.FromMilliseconds(25);

    /// <summary>The longest step at all, after which the condition is checked again.</summary>
    private static readonly TimeSpan LongestStep = TimeSpan.FromSeconds(1);

    /// <summary>The extra real time in which nodes can finish their work when other code keeps the thread pool busy.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromMilliseconds(0.5);

    /// <summary>The longest real time that the clock waits for packets and busy nodes. A blocked handler may need the clock to move.</summary>
    private static readonly TimeSpan LongestStop = TimeSpan.FromMilliseconds(100);

    private readonly VirtualClock _clock = new();
    private readonly InMemoryNetwork _network;
    private readonly IEnumerable<GossipNode> _nodes;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _pacing;
    private int _fast;

    public ClusterTime(InMemoryNetwork network, IEnumerable<GossipNode> nodes)
    {
        (_network, _nodes) = (network, nodes);
        _pacing = Task.Run(PaceAsync);
    }

    public TimeProvider Clock => _clock;

    /// <summary>Advances the clock as fast as the nodes can follow.</summary>
    /// <param name="most">The longest time.</param>
    /// <param name="until">Ends it earlier. It is called whenever the nodes have nothing to do.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    /// <returns>Whether <paramref name="until"/> returned true.</returns>
    public Task<bool> RunAsync(TimeSpan most, Func<bool> until, CancellationToken cancellationToken) =>
        Task.Factory.StartNew(() => Run(most, until, cancellationToken), cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default); // a thread of its own, so that an idle thread pool means idle nodes

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _pacing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private bool Run(TimeSpan most, Func<bool> until, CancellationToken cancellationToken)
    {
        var end = most == Timeout.InfiniteTimeSpan ? long.MaxValue : _clock.GetTimestamp() + most.Ticks;
        Interlocked.Increment(ref _fast);
        try
        {
            while (true)
            {
                var isCertain = WaitUntilQuiet(cancellationToken);
                if (until())
                {
                    return true;
                }

                var now = _clock.GetTimestamp();
                if (now >= end)
                {
                    return false;
                }

                _clock.MoveTo(Math.Min(end, now + (isCertain ? LongestStep : CarefulStep).Ticks));
            }
        }
        finally
        {
            Interlocked.Decrement(ref _fast);
        }
    }

    /// <summary>Waits until the nodes have nothing to do at this time.</summary>
    /// <returns>Whether that is certain.</returns>
    private bool WaitUntilQuiet(CancellationToken cancellationToken)
    {
        var started = TimeProvider.System.GetTimestamp();
        var spin = default(SpinWait);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var isQuiet = _network.InFlight == 0 && _clock.Running == 0 && !_nodes.Any(static node => node.Messages.IsBusy || node.RuntimeOrNull?.IsBusy == true);
            if (isQuiet && IsPoolIdle())
            {
                return true;
            }

            if (TimeProvider.System.GetElapsedTime(started) > (isQuiet ? GracePeriod : LongestStop))
            {
                return false;
            }

            spin.SpinOnce(sleep1Threshold: -1);
        }
    }

    private static bool IsPoolIdle()
    {
        ThreadPool.GetMaxThreads(out var most, out _);
        ThreadPool.GetAvailableThreads(out var available, out _);
        return ThreadPool.PendingWorkItemCount == 0 && available == most;
    }

    private async Task PaceAsync()
    {
        using var timer = new PeriodicTimer(Pace, TimeProvider.System);
        var last = TimeProvider.System.GetTimestamp();
        while (await timer.WaitForNextTickAsync(_stop.Token).ConfigureAwait(false))
        {
            var now = TimeProvider.System.GetTimestamp();
            var passed = Math.Min(TimeProvider.System.GetElapsedTime(last, now).Ticks, CarefulStep.Ticks); // a process that was halted continues where it was
            last = now;
            if (Volatile.Read(ref _fast) == 0)
            {
                var end = _clock.GetTimestamp() + passed;
                while (_clock.GetTimestamp() < end)
                {
                    _clock.MoveTo(end);
                }
            }
        }
    }
}
