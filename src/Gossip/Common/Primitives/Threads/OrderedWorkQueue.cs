using System.Collections.Concurrent;

namespace Gossip.Primitives;

/// <summary>Work for a <see cref="OrderedWorkQueue"/>.</summary>
internal interface IOrderedWorkItem
{
    /// <summary>Does the work without throwing. Returns the number of calls of the application's code that it made.</summary>
    int Run();
}

/// <summary>
/// Runs the application's code on the thread pool, in the order in which it was added. Work that may block gets a thread each, as from the pool itself. But
/// while calls take only microseconds, one thread makes them all: a second one would cost more than it does, to wake and to share locks with. Thread-safe.
/// </summary>
internal sealed class OrderedWorkQueue : IThreadPoolWorkItem
{
    /// <summary>The number of calls in a row from which a thread judges whether calls are quick.</summary>
    private const int BurstCalls = 16;

    /// <summary>The number of slow bursts in a row after which calls no longer count as quick.</summary>
    private const int SlowBurstsToDistrust = 8;

    /// <summary>The average time of a call below which calls count as quick.</summary>
    private static readonly TimeSpan QuickCall = TimeSpan.FromMicroseconds(5);

    private static readonly TimeSpan ShortWatchdogDelay = TimeSpan.FromMilliseconds(1);

    private readonly ConcurrentQueue<IOrderedWorkItem> _queue = new();
    private readonly TimeProvider _time;
    private readonly Action? _afterBurst;
    private readonly ITimer _watchdog;
    private int _runner; // the thread that began last, while it runs; earlier ones may be blocked
    private int _threads;
    private bool _isThreadRequested;
    private bool _isWatched;
    private volatile int _trust; // above zero while calls are quick
    private bool _hasMoved; // work was taken since the watchdog was set

    /// <param name="time">The real clock, also in a node with a virtual one, unless the threads are simulated too.</param>
    /// <param name="afterBurst">Runs on each thread that has run out of work.</param>
    public OrderedWorkQueue(TimeProvider time, Action? afterBurst = null)
    {
        _time = time;
        _afterBurst = afterBurst;
        using var flow = ExecutionContext.IsFlowSuppressed() ? default : ExecutionContext.SuppressFlow();
        _watchdog = time.CreateTimer(_ => OnWatchdog(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Gets, from the current time, the wait until work gets another thread if a quick thread blocks. Timers on Windows take 16 ms.</summary>
    public Func<Instant, TimeSpan> WatchdogDelay { get; init; } = static _ => ShortWatchdogDelay;

    public bool HasWaiting => !_queue.IsEmpty;

    public bool IsBusy => HasWaiting || Volatile.Read(ref _threads) > 0; // in this order, because a thread is counted before it takes work

    /// <summary>Whether the calling thread is making quick calls, so that it reaches work that is added now sooner than another thread would.</summary>
    public bool IsInBurst => _trust > 0 && _runner == Environment.CurrentManagedThreadId;

    private bool HasQuickRunner => _trust > 0 && Volatile.Read(ref _runner) != 0;

    /// <summary>Whether an earlier thread still runs. Among quick calls, it has probably blocked, and the next call may block too.</summary>
    private bool HasSeveralThreads => Volatile.Read(ref _threads) > 1;

    public void Add(IOrderedWorkItem work)
    {
        _queue.Enqueue(work);
        if (!DeferredSchedulingScope.TryAdd(this))
        {
            ProvideThread();
        }
    }

    /// <summary>Runs the waiting work on the calling thread, unless another thread is about to reach it.</summary>
    public void RunHere()
    {
        if (HasQuickRunner || !Thread.CurrentThread.IsThreadPoolThread)
        {
            ProvideThread();
        }
        else
        {
            Run();
        }
    }

    /// <summary>Makes sure that the waiting work gets a thread.</summary>
    public void ProvideThread()
    {
        if (!HasQuickRunner)
        {
            RequestThread();
        }
        else if (!Volatile.Read(ref _isWatched) && HasWaiting && !Interlocked.Exchange(ref _isWatched, true))
        {
            _hasMoved = false;
            _watchdog.Change(HasSeveralThreads ? ShortWatchdogDelay : WatchdogDelay(_time.GetInstant()), Timeout.InfiniteTimeSpan);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        Interlocked.Exchange(ref _isThreadRequested, false);
        Run();
    }

    private void Run()
    {
        var thread = Environment.CurrentManagedThreadId;
        var started = _time.GetInstant();
        var calls = 0L;
        var context = ExecutionContext.Capture()!;
        var synchronization = SynchronizationContext.Current;
        _runner = thread;
        Interlocked.Increment(ref _threads);
        while (_queue.TryDequeue(out var work))
        {
            _hasMoved = true;
            ProvideThread();
            calls += RunGuarded(work);

            // The pool resets these between its work items.
            ExecutionContext.Restore(context);
            SynchronizationContext.SetSynchronizationContext(synchronization);
        }

        // One slow burst may only mean that the thread has lost its core for a moment.
        var isSlow = _time.Since(started) >= QuickCall * Math.Max(calls, BurstCalls);
        if (isSlow)
        {
            _trust = Math.Max(0, _trust - 1);
        }
        else if (calls >= BurstCalls)
        {
            _trust = SlowBurstsToDistrust;
        }

        Interlocked.CompareExchange(ref _runner, 0, thread);
        ProvideThread(); // for work that was added while this thread still counted as running
        EndBurst();
        Interlocked.Decrement(ref _threads);
    }

    private int RunGuarded(IOrderedWorkItem work)
    {
        try
        {
            return work.Run();
        }
        catch (Exception e) when (_time is GuardedTimeProvider time)
        {
            time.Guard.OnStepFailed(e);
            return 0;
        }
    }

    private void EndBurst()
    {
        try
        {
            _afterBurst?.Invoke();
        }
        catch (Exception e) when (_time is GuardedTimeProvider time)
        {
            time.Guard.OnStepFailed(e);
        }
    }

    private void RequestThread()
    {
        if (!Volatile.Read(ref _isThreadRequested) && HasWaiting && !Interlocked.Exchange(ref _isThreadRequested, true))
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    private void OnWatchdog()
    {
        var isStuck = HasWaiting && (!_hasMoved || HasSeveralThreads);
        Interlocked.Exchange(ref _isWatched, false);
        if (isStuck)
        {
            _trust = 0;
        }

        RequestThread();
    }
}
