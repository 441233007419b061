using System.Collections.Concurrent;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.PaxosHost;

/// <summary>
/// Feeds queued items to a node's Paxos engine, and then processes the engine's output (the outbox). A message is usually handled on the thread that
/// received it. This pump is separate from the membership pump, so that processing a large value cannot delay a probe.
/// </summary>
internal sealed class PaxosPump : WorkLoop, IAsyncDisposable
{
    /// <summary>
    /// The largest number of batches that one thread handles in a row. It is more than one, so that the node's messages to itself need not wait for another
    /// thread.
    /// </summary>
    private const int MaxBatches = 8;

    /// <summary>
    /// The maximum total size of queued messages in bytes, enough for about twenty register values of the maximum size. Further messages are dropped, as a
    /// congested network would drop them.
    /// </summary>
    private const long MaxWaitingBytes = 64 * 1024 * 1024;

    /// <summary>
    /// The estimated memory overhead of a queued message in bytes. Without it, many small messages could use far more memory than
    /// <see cref="MaxWaitingBytes"/>.
    /// </summary>
    private const int ItemOverhead = 512;

    private readonly ConcurrentQueue<Item> _queue = new();
    private readonly PaxosEngine _engine;
    private readonly PaxosOutbox _outbox;
    private readonly Action<PaxosOutbox> _processOutbox;
    private readonly DeadlineTimer _timer;
    private long _waitingBytes;
    private bool _engineStarted;

    /// <param name="engine">The engine.</param>
    /// <param name="outbox">The outbox of the engine.</param>
    /// <param name="processOutbox">Processes the outbox. It is called on the pump, and must not block.</param>
    /// <param name="time">The clock.</param>
    public PaxosPump(PaxosEngine engine, PaxosOutbox outbox, Action<PaxosOutbox> processOutbox, TimeProvider time)
        : base(Scheduler.For(time))
    {
        _engine = engine;
        _outbox = outbox;
        _processOutbox = processOutbox;
        Clock = new PumpClock(time, countsSleep: true);

        // Waking has no effect on a running pump, which may already have checked the time and would then miss the deadline. The pump always rechecks the queue
        // before it goes idle, so an empty item makes it run again.
        _timer = new DeadlineTimer(Scheduler, Clock, () => Post(static (_, _) => { }, runInline: true));
    }

    public PumpClock Clock { get; }

    public Instant Now => Clock.Time;

    /// <summary>The name of the register in errors.</summary>
    public string Name { get; init; } = "register";

    protected override bool HasWork => !_queue.IsEmpty;

    /// <summary>Queues an action for the pump. If <paramref name="runInline"/> is true, the action may run on this thread before the call returns.</summary>
    public void Post(Action<PaxosEngine, Instant> action, bool runInline = false)
    {
        Enqueue(action);
        if (!IsStopping)
        {
            Wake(runInline);
        }
    }

    /// <summary>Queues an action, which may wait until <see cref="RunHere"/> is called.</summary>
    public void Enqueue(Action<PaxosEngine, Instant> action)
    {
        if (!IsStopping)
        {
            _queue.Enqueue(new Item(action, 0));
        }
    }

    /// <summary>Runs the queued actions on this thread, unless another thread is running the pump.</summary>
    public void RunHere()
    {
        if (HasWork && !IsStopping)
        {
            Wake(inline: true);
        }
    }

    /// <summary>Queues the action for a received message, and may run it on this thread. Returns false if the queue is full or the pump has ended.</summary>
    public bool TryPost(Action<PaxosEngine, Instant> action, int bytes)
    {
        bytes += ItemOverhead;
        if (IsStopping)
        {
            return false;
        }

        if (Interlocked.Add(ref _waitingBytes, bytes) > MaxWaitingBytes)
        {
            Interlocked.Add(ref _waitingBytes, -bytes);
            return false;
        }

        _queue.Enqueue(new Item(action, bytes));
        Wake(inline: true);
        return true;
    }

    /// <summary>Runs a function on the pump and returns its result.</summary>
    public async Task<T> InvokeAsync<T>(Func<PaxosEngine, Instant, T> func, CancellationToken cancellationToken)
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post((engine, now) => answer.TrySetResult(func(engine, now)));
        return await WaitAsync(answer.Task, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits for a task that the pump completes.</summary>
    /// <exception cref="GossipStateException">The pump ended first.</exception>
    public async Task<T> WaitAsync<T>(Task<T> task, CancellationToken cancellationToken)
    {
        await WaitAsync((Task)task, cancellationToken).ConfigureAwait(false);
        return await task.ConfigureAwait(false);
    }

    /// <inheritdoc cref="WaitAsync{T}"/>
    public async Task WaitAsync(Task task, CancellationToken cancellationToken)
    {
        if (!task.IsCompleted)
        {
            // Also wait for the end of the pump, because a call that is queued after its last batch never completes.
            await Task.WhenAny(Strand.ResumeCall(task, CancellationToken.None), Ended).WaitAsync(cancellationToken).ConfigureAwait(false);
            if (!task.IsCompleted)
            {
                throw CreateStoppedException();
            }
        }

        await task.ConfigureAwait(false);
    }

    public GossipStateException CreateStoppedException() => new($"A call to the {Name}", GossipNodeState.Stopped);

    public async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        await _timer.DisposeAsync().ConfigureAwait(false);
    }

    protected override void Work()
    {
        for (var i = 0; i < MaxBatches && !IsStopping; i++)
        {
            if (i > 0 && !HasWork)
            {
                return;
            }

            HandleBatch();
        }
    }

    protected override void End(bool hasFailed)
    {
        if (hasFailed)
        {
            _outbox.Clear();
        }

        _engine.Stop(Now);
        _processOutbox(_outbox);
    }

    private void HandleBatch()
    {
        if (!_engineStarted)
        {
            // Start the engine before handling any queued item. Otherwise the engine could adopt the register that its peers announce, instead of the register
            // in its own storage.
            _engineStarted = true;
            _engine.Start(Now);
        }

        for (var i = 0; i < BatchSize && _queue.TryDequeue(out var item); i++)
        {
            Interlocked.Add(ref _waitingBytes, -item.Bytes);
            item.Action(_engine, Now);
        }

        if (_engine.NextDeadline <= Now)
        {
            _engine.OnTick(Now);
        }

        _processOutbox(_outbox);
        _outbox.Clear();
        _timer.Arm(_engine.NextDeadline);
    }

    private readonly record struct Item(Action<PaxosEngine, Instant> Action, int Bytes);
}
