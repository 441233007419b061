using System.Runtime.CompilerServices;

namespace Gossip.Primitives;

/// <summary>Runs the steps of one asynchronous flow, such as a connection's reader, one after the other and without the thread pool.</summary>
/// <remarks>
/// Completing a task on one of the <see cref="DedicatedThreadPool"/> is not enough. If that happens while the previous step is still returning through its
/// awaits, .NET queues the rest of the flow to the thread pool. A strand begins a step only when the previous one has returned.
/// </remarks>
/// <param name="scheduler">Runs the steps.</param>
/// <param name="makesCalls">Whether the flow calls the node's own API, and continues on this strand afterwards. See <see cref="OfCall"/>.</param>
internal sealed class Strand(Scheduler scheduler, bool makesCalls = false) : IThreadPoolWorkItem
{
    [ThreadStatic]
    private static Strand? _current;

    private readonly Lock _gate = new();
    private readonly Queue<IThreadPoolWorkItem> _steps = [];
    private bool _isBusy;

    /// <summary>
    /// The strand on which a call to the node's API continues, or null for the thread pool. Users' asynchronous calls always continue on the pool, even if a
    /// handler makes them on a reader's strand.
    /// </summary>
    public static Strand? OfCall => _current is { MakesCalls: true } strand ? strand : null;

    private bool MakesCalls => makesCalls;

    private Scheduler Scheduler => scheduler;

    /// <summary>Gets the strand of the running flow. A flow that has none gets a new one.</summary>
    public static Strand Current(Scheduler scheduler) => _current ?? new Strand(scheduler);

    /// <summary>Gets a task to await instead of <paramref name="task"/>, so that the call continues on <see cref="OfCall"/>.</summary>
    public static Task ResumeCall(Task task, CancellationToken cancellationToken) =>
        OfCall?.Resume(task, cancellationToken) ?? task.WaitAsync(cancellationToken);

    /// <summary>Continues on the thread pool if this is a step of a strand. A user's code that blocked the step would wait for the strand's next one.</summary>
    public static ConfiguredTaskAwaitable LeaveAsync() =>
        Task.CompletedTask.ConfigureAwait(_current is null ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);

    /// <summary>Runs the item that completes a call: on the call's strand, or through the thread pool's global queue if it has none.</summary>
    public static void ContinueCall(Strand? strand, IThreadPoolWorkItem completion)
    {
        if (strand is null)
        {
            ThreadPool.UnsafeQueueUserWorkItem(completion, preferLocal: false);
        }
        else
        {
            strand.Post(completion);
        }
    }

    /// <summary>Enters a semaphore, and continues on <paramref name="strand"/>, or on the thread pool if that is null.</summary>
    public static async Task EnterAsync(SemaphoreSlim semaphore, Strand? strand, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();

        // With a token, the semaphore itself would continue on the thread pool.
        var entering = semaphore.WaitAsync(strand is null ? cancellationToken : CancellationToken.None);
        try
        {
            await (strand?.Resume(entering, cancellationToken) ?? entering).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (strand is not null)
        {
            // On another thread, because the semaphore loses a release that is made inside another one.
            var release = new WorkItem(() => semaphore.Release());
            _ = entering.ContinueWith(_ => strand.Scheduler.Queue(release), CancellationToken.None, TaskContinuationOptions.None, Immediately.Instance);
            throw;
        }
    }

    /// <summary>Begins a flow on a worker. <paramref name="flow"/> must be an asynchronous method, which reports all errors in its task.</summary>
    public Task Start(Func<Task> flow)
    {
        var started = new TaskCompletionSource<Task>();
        var ended = started.Task.Unwrap();
        Post(new WorkItem(() => started.SetResult(flow())));
        return ended;
    }

    /// <summary>Runs a step on a worker.</summary>
    public void Post(IThreadPoolWorkItem step)
    {
        lock (_gate)
        {
            _steps.Enqueue(step);
            if (_isBusy)
            {
                return;
            }

            _isBusy = true;
        }

        scheduler.Queue(this);
    }

    /// <summary>Runs a step on this thread, or on a worker if another step is still running.</summary>
    public void Run(IThreadPoolWorkItem step)
    {
        lock (_gate)
        {
            if (_isBusy)
            {
                _steps.Enqueue(step);
                return;
            }

            _isBusy = true;
        }

        RunStep(step);
    }

    /// <summary>Gets a task that ends as <paramref name="task"/> does, or is cancelled, in a step of this strand.</summary>
    public Task Resume(Task task, CancellationToken cancellationToken)
    {
        if (task.IsCompleted)
        {
            return task;
        }

        var resumed = new TaskCompletionSource();
        var registration = cancellationToken.UnsafeRegister(_ => Post(new WorkItem(() => resumed.TrySetCanceled(cancellationToken))), null);
        _ = task.ContinueWith(
            _ =>
            {
                registration.Unregister();
                Post(new WorkItem(() => resumed.TrySetFromTask(task)));
            },
            CancellationToken.None,
            TaskContinuationOptions.None,
            Immediately.Instance);
        return resumed.Task;
    }

    void IThreadPoolWorkItem.Execute()
    {
        IThreadPoolWorkItem step;
        lock (_gate)
        {
            step = _steps.Dequeue();
        }

        RunStep(step);
    }

    private void RunStep(IThreadPoolWorkItem step)
    {
        var outer = _current;
        _current = this;
        try
        {
            step.Execute();
        }
        catch (Exception e) when (scheduler.Guard is { } guard)
        {
            guard.OnStepFailed(e);
        }
        finally
        {
            _current = outer;
            bool hasMore;
            lock (_gate)
            {
                hasMore = _isBusy = _steps.Count > 0;
            }

            if (hasMore)
            {
                scheduler.Queue(this);
            }
        }
    }

    /// <summary>Runs a continuation on the thread that completes its task, even if that task runs its continuations asynchronously.</summary>
    private sealed class Immediately : TaskScheduler
    {
        public static Immediately Instance { get; } = new();

        protected override void QueueTask(Task task) => TryExecuteTask(task);

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => TryExecuteTask(task);

        protected override IEnumerable<Task> GetScheduledTasks() => [];
    }
}
