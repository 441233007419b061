namespace Gossip.Testing;

/// <summary>
/// Drives the virtual clock of a test cluster. The clock normally follows real time, and can be fast-forwarded on request. To keep nodes from looking dead
/// when the test process is slow or suspended, fast-forwarding waits for packets in flight and for busy nodes. Steps that follow real time are capped for the
/// same reason.
/// </summary>
internal sealed class ClusterTime : IClusterTime
{
    /// <summary>The interval between two steps while the clock follows real time.</summary>
    private static readonly TimeSpan RealTimeStepInterval = TimeSpan.FromMilliseconds(5);

    /// <summary>The largest step while nodes may still have unfinished work. It is far below the protocol's timeouts.</summary>
    private static readonly TimeSpan MaxBusyStep = TimeSpan.FromMilliseconds(25);

    /// <summary>The largest step while the nodes are known to be idle. The caller's condition is checked again after each step.</summary>
    private static readonly TimeSpan MaxIdleStep = TimeSpan.FromSeconds(1);

    private readonly VirtualClock _clock = new();
    private readonly InMemoryNetwork _network;
    private readonly IEnumerable<GossipNode> _nodes;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _realTimeLoop;
    private int _fastForwardCount;

    public ClusterTime(InMemoryNetwork network, IEnumerable<GossipNode> nodes)
    {
        _network = network;
        _nodes = nodes;
        _realTimeLoop = Task.Run(FollowRealTimeAsync);
    }

    public TimeProvider Clock => _clock;

    /// <summary>Fast-forwards the clock, as quickly as the nodes can keep up.</summary>
    /// <remarks>The loop runs on a dedicated thread, so that an idle thread pool means that the nodes are idle.</remarks>
    /// <param name="maxDuration">The maximum amount of virtual time to advance.</param>
    /// <param name="until">A condition that ends the run early. It is checked before each step, after waiting for the nodes to become idle.</param>
    /// <param name="cancellationToken">Cancels the run.</param>
    /// <returns>Whether <paramref name="until"/> returned true.</returns>
    public Task<bool> RunAsync(TimeSpan maxDuration, Func<bool> until, CancellationToken cancellationToken) =>
        Task.Factory.StartNew(() => Run(maxDuration, until, cancellationToken), cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public async ValueTask DisposeAsync()
    {
        if (_stop.IsCancellationRequested)
        {
            return;
        }

        await _stop.CancelAsync().ConfigureAwait(false);
        await _realTimeLoop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private bool Run(TimeSpan maxDuration, Func<bool> until, CancellationToken cancellationToken)
    {
        var start = _clock.GetTimestamp();
        var end = maxDuration == Timeout.InfiniteTimeSpan || maxDuration.Ticks > long.MaxValue - start ? long.MaxValue : start + maxDuration.Ticks;
        var idle = new QuiescenceWaiter(_clock, AreNodesBusy);
        Interlocked.Increment(ref _fastForwardCount);
        try
        {
            while (true)
            {
                var isIdle = idle.Wait(cancellationToken);
                if (until())
                {
                    return true;
                }

                var now = _clock.GetTimestamp();
                if (now >= end)
                {
                    return false;
                }

                _clock.MoveTo(Math.Min(end, now + (isIdle ? MaxIdleStep : MaxBusyStep).Ticks));
            }
        }
        finally
        {
            Interlocked.Decrement(ref _fastForwardCount);
        }
    }

    private static bool IsBusy(GossipNode node) => node.Messages.Service.IsBusy || node.RuntimeOrNull?.IsBusy == true;

    private bool AreNodesBusy() => _network.InFlight > 0 || _clock.PendingCallbacks > 0 || _nodes.Any(IsBusy);

    private async Task FollowRealTimeAsync()
    {
        using var timer = new PeriodicTimer(RealTimeStepInterval, TimeProvider.System);
        var last = TimeProvider.System.GetTimestamp();
        while (await timer.WaitForNextTickAsync(_stop.Token).ConfigureAwait(false))
        {
            var now = TimeProvider.System.GetTimestamp();

            // The step is capped, so that the clock does not jump after the process was suspended.
            var elapsedTicks = Math.Min(TimeProvider.System.GetElapsedTime(last, now).Ticks, MaxBusyStep.Ticks);
            last = now;
            if (Volatile.Read(ref _fastForwardCount) == 0)
            {
                var end = _clock.GetTimestamp() + elapsedTicks;
                while (_clock.GetTimestamp() < end)
                {
                    _clock.MoveTo(end);
                }
            }
        }
    }
}
