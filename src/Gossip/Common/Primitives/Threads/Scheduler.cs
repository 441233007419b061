namespace Gossip.Primitives;

/// <summary>
/// Runs the work that must not wait behind the application's: probes, votes, renewals and the loss of locks. With the system clock it uses the library's own
/// threads. With any other clock it uses that clock's timers and the thread pool, which is where tests and simulations control and observe a node's work.
/// </summary>
internal sealed class Scheduler
{
    private Scheduler(TimeProvider time) => Time = time;

    public static Scheduler OwnThreads { get; } = new(new EventLoopTime());

    /// <summary>The clock, for creating timers.</summary>
    public TimeProvider Time { get; }

    /// <summary>The guard of the node that this scheduler works for, or null.</summary>
    public BackgroundExceptionHandler? Guard => (Time as GuardedTimeProvider)?.Guard;

    private bool HasOwnThreads => GuardedTimeProvider.Unwrap(Time) is EventLoopTime;

    public static Scheduler For(TimeProvider time) => time switch
    {
        GuardedTimeProvider guarded => guarded.Scheduler,
        _ when ReferenceEquals(time, TimeProvider.System) => OwnThreads,
        _ => new Scheduler(time),
    };

    public static Scheduler Guarded(TimeProvider time, BackgroundExceptionHandler guard) => new(new GuardedTimeProvider(For(time).Time, guard));

    public void Queue(IThreadPoolWorkItem item)
    {
        if (!HasOwnThreads)
        {
            ThreadPool.UnsafeQueueUserWorkItem(item, preferLocal: false);
        }
        else if (!PoolWorkItemWithFallback.TryMake(item))
        {
            DedicatedThreadPool.Queue(item);
        }
    }

    /// <summary>Begins an asynchronous method. It does not depend on the pool as long as it awaits only through <see cref="Strand.ResumeCall"/>.</summary>
    public Task Start(Func<Task> flow)
    {
        var running = HasOwnThreads ? new Strand(this, makesCalls: true).Start(flow) : Task.Run(flow, CancellationToken.None);
        return Guard?.Watch(running) ?? running;
    }

    /// <summary>Pauses a method that <see cref="Start"/> began.</summary>
    public Task DelayAsync(TimeSpan delay, CancellationToken cancellationToken) =>
        Strand.ResumeCall(Task.Delay(delay, Time, cancellationToken), CancellationToken.None);

    /// <summary>Cancels a token on another thread, because its callbacks are users' code. They may block, and their exceptions are ignored.</summary>
    public void Cancel(CancellationTokenSource source)
    {
        if (!HasOwnThreads)
        {
            _ = source.CancelAsync();
            return;
        }

        DedicatedThreadPool.Queue(new WorkItem(() =>
        {
            try
            {
                source.Cancel();
            }
            catch (AggregateException)
            {
                // All callbacks have run. No caller could handle what one of them threw.
            }
        }));
    }
}
