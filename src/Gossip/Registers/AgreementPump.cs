using System.Collections.Concurrent;
using Gossip.Agreement;
using Gossip.Primitives;

namespace Gossip.Registers;

/// <summary>
/// The processing loop (pump) of a node's agreement engine. It feeds queued items to the engine, and then processes the engine's output (the outbox). The pump
/// has no thread of its own: queueing an item starts it, unless it is already running. A message is therefore usually handled on the thread that received it.
/// This pump is separate from the membership pump, so that processing a large value cannot delay a probe.
/// </summary>
internal sealed class AgreementPump : IThreadPoolWorkItem, IAsyncDisposable
{
    /// <summary>The largest number of items that are handled before the outbox is processed.</summary>
    private const int BatchSize = 64;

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
    private readonly AgreementEngine _engine;
    private readonly AgreementOutbox _outbox;
    private readonly Action<AgreementOutbox> _processOutbox;
    private readonly Action<Exception> _onFailed;
    private readonly PumpClock _clock;
    private readonly Scheduler _scheduler;
    private readonly ITimer _timer;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _waitingBytes;
    private long _armedFor = long.MaxValue;
    private int _isRunning = 1; // 1 while a thread runs the pump, and also before the start and after the end
    private bool _started;
    private bool _engineStarted;
    private volatile bool _stopping;

    /// <param name="engine">The engine.</param>
    /// <param name="outbox">The outbox of the engine.</param>
    /// <param name="processOutbox">Processes the outbox. It is called on the pump, and must not block.</param>
    /// <param name="onFailed">Called when an exception ended the pump.</param>
    /// <param name="time">The clock.</param>
    public AgreementPump(AgreementEngine engine, AgreementOutbox outbox, Action<AgreementOutbox> processOutbox, Action<Exception> onFailed, TimeProvider time)
    {
        (_engine, _outbox, _processOutbox, _onFailed) = (engine, outbox, processOutbox, onFailed);
        _clock = new PumpClock(time, countsSleep: true);
        _scheduler = Scheduler.For(time);
        _timer = _scheduler.Time.CreateTimer(static pump => ((AgreementPump)pump!).OnTimer(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public PumpClock Clock => _clock;

    public long Now => _clock.Ticks;

    /// <summary>Whether the pump is running, or is scheduled to run.</summary>
    public bool IsBusy => Volatile.Read(ref _isRunning) != 0 && !_stopping;

    /// <summary>Completes when the pump has ended.</summary>
    public Task Ended => _ended.Task;

    public void Start()
    {
        _started = true;
        Volatile.Write(ref _isRunning, 0);
        Wake(runInline: false);
    }

    /// <summary>Queues an action for the pump. If <paramref name="runInline"/> is true, the action may run on this thread before the call returns.</summary>
    public void Post(Action<AgreementEngine, long> action, bool runInline = false)
    {
        if (_stopping)
        {
            return; // the pump has ended
        }

        _queue.Enqueue(new Item(action, 0));
        Wake(runInline);
    }

    /// <summary>Queues the action for a received message, and may run it on this thread. Returns false if the queue is full or the pump has ended.</summary>
    public bool TryPost(Action<AgreementEngine, long> action, int bytes)
    {
        bytes += ItemOverhead;
        if (_stopping)
        {
            return false;
        }

        if (Interlocked.Add(ref _waitingBytes, bytes) > MaxWaitingBytes)
        {
            Interlocked.Add(ref _waitingBytes, -bytes);
            return false;
        }

        _queue.Enqueue(new Item(action, bytes));
        Wake(runInline: true);
        return true;
    }

    public async ValueTask DisposeAsync()
    {
        _stopping = true;
        Wake(runInline: false);
        if (_started)
        {
            await _ended.Task.ConfigureAwait(false);
        }

        _ended.TrySetResult(); // also for a pump that was never started

        await _timer.DisposeAsync().ConfigureAwait(false);
    }

    void IThreadPoolWorkItem.Execute() => Run();

    private void OnTimer()
    {
        // Waking has no effect on a running pump, which may already have checked the time and would then miss the deadline. The pump always rechecks the queue
        // before it goes idle, so an empty item makes it run again.
        Volatile.Write(ref _armedFor, long.MaxValue);
        _queue.Enqueue(new Item(static (_, _) => { }, 0));
        Wake(runInline: true);
    }

    private void Wake(bool runInline)
    {
        if (Interlocked.Exchange(ref _isRunning, 1) != 0)
        {
            return;
        }

        if (runInline)
        {
            Run();
        }
        else
        {
            _scheduler.Queue(this);
        }
    }

    private void Run()
    {
        try
        {
            for (var i = 0; i < MaxBatches && !_stopping && (i == 0 || !_queue.IsEmpty); i++)
            {
                HandleBatch();
            }
        }
        catch (Exception e)
        {
            // No input should cause an exception here. If an exception occurs anyway, the engine's state is unknown, so the node must stop voting.
            _stopping = true;
            _outbox.Clear();
            _onFailed(e);
        }

        if (_stopping)
        {
            End();
            return;
        }

        Interlocked.Exchange(ref _isRunning, 0);
        if (_stopping || !_queue.IsEmpty)
        {
            Wake(runInline: false);
        }
    }

    /// <summary>Completes all waiting calls, even if the engine fails again.</summary>
    private void End()
    {
        try
        {
            _engine.Stop(Now);
            _processOutbox(_outbox);
        }
        catch (Exception e)
        {
            _onFailed(e);
        }
        finally
        {
            _ended.TrySetResult();
        }
    }

    private void HandleBatch()
    {
        if (!_engineStarted)
        {
            // Start the engine before handling any queued item. Otherwise the engine could adopt the register that its peers announce, instead of the register
            // in its own store.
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
        Arm(_engine.NextDeadline);
    }

    private void Arm(long deadline)
    {
        // The timer is only ever moved earlier. Firing too early costs one empty batch, which is cheaper than resetting the timer for each message.
        if (deadline < Volatile.Read(ref _armedFor))
        {
            Volatile.Write(ref _armedFor, deadline);
            var wait = TimeSpan.FromTicks(Math.Max(deadline - Now, 0));
            _timer.Change(wait + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
        }
    }

    private readonly record struct Item(Action<AgreementEngine, long> Action, int Bytes);
}
