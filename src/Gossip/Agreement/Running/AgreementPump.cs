using System.Collections.Concurrent;
using Gossip.Primitives;

namespace Gossip.Agreement;

/// <summary>
/// Runs a node's agreement engine. Code that queues something also starts the pump, unless it already runs. So a message is handled on the thread
/// that read it. It is separate from the gossip pump, because a large value must not delay a probe.
/// </summary>
internal sealed class AgreementPump : IThreadPoolWorkItem, IAsyncDisposable
{
    /// <summary>The largest number of items that are handled before the outbox is carried out.</summary>
    private const int BatchSize = 64;

    /// <summary>
    /// The largest number of batches that one thread handles in a row. It is above one, so that the node's messages to itself need not wait for another
    /// thread.
    /// </summary>
    private const int MaxBatches = 8;

    /// <summary>
    /// The largest size of waiting messages in bytes. Further ones are dropped, as by a network. It suffices for about twenty of the largest values.
    /// </summary>
    private const long MaxWaitingBytes = 64 * 1024 * 1024;

    /// <summary>The assumed overhead of a message in bytes, because many small ones need more memory than a few large ones.</summary>
    private const int ItemOverhead = 512;

    private readonly ConcurrentQueue<Item> _queue = new();
    private readonly AgreementEngine _engine;
    private readonly AgreementOutbox _outbox;
    private readonly Action<AgreementOutbox> _carryOut;
    private readonly Action<Exception> _failed;
    private readonly PumpClock _clock;
    private readonly ITimer _timer;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _waitingBytes;
    private long _armedFor = long.MaxValue;
    private int _taken = 1; // 1 while a thread runs the pump, and also before the start and after the end
    private bool _started;
    private bool _engineStarted;
    private volatile bool _stopping;

    /// <param name="engine">The engine.</param>
    /// <param name="outbox">The outbox of the engine.</param>
    /// <param name="carryOut">Carries out the outbox. Called by the pump, and must not block.</param>
    /// <param name="failed">Called when an exception ended the pump.</param>
    /// <param name="time">The clock.</param>
    public AgreementPump(AgreementEngine engine, AgreementOutbox outbox, Action<AgreementOutbox> carryOut, Action<Exception> failed, TimeProvider time)
    {
        (_engine, _outbox, _carryOut, _failed) = (engine, outbox, carryOut, failed);
        _clock = new PumpClock(time);
        _timer = time.CreateTimer(static pump => ((AgreementPump)pump!).OnTimer(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public PumpClock Clock => _clock;

    public long Now => _clock.Ticks;

    /// <summary>Whether a thread runs the pump, or is about to.</summary>
    public bool IsBusy => Volatile.Read(ref _taken) != 0 && !_stopping;

    /// <summary>Completes when the pump has ended.</summary>
    public Task Ended => _ended.Task;

    public void Start()
    {
        _started = true;
        Volatile.Write(ref _taken, 0);
        Wake(here: false);
    }

    /// <summary>Runs an action on the pump, possibly on this thread before the call returns.</summary>
    public void Post(Action<AgreementEngine, long> action, bool here = false)
    {
        if (_stopping)
        {
            return; // the pump has ended
        }

        _queue.Enqueue(new Item(action, 0));
        Wake(here);
    }

    /// <summary>
    /// Runs an action for a received message, like <see cref="Post"/>. Returns false when too much waits, or when the pump has ended.
    /// </summary>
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
        Wake(here: true);
        return true;
    }

    public async ValueTask DisposeAsync()
    {
        _stopping = true;
        Wake(here: false);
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
        // Queues an item, because a running pump may have checked the time already, but checks the queue once more.
        Volatile.Write(ref _armedFor, long.MaxValue);
        _queue.Enqueue(new Item(static (_, _) => { }, 0));
        Wake(here: true);
    }

    private void Wake(bool here)
    {
        if (Interlocked.Exchange(ref _taken, 1) != 0)
        {
            return;
        }

        if (here)
        {
            Run();
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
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
            // No input should cause an exception here. If one does, the node must not continue to vote in an unknown state.
            _stopping = true;
            _outbox.Clear();
            _failed(e);
        }

        if (_stopping)
        {
            End();
            return;
        }

        Interlocked.Exchange(ref _taken, 0);
        if (_stopping || !_queue.IsEmpty)
        {
            Wake(here: false);
        }
    }

    /// <summary>Completes all waiting calls, even if the engine fails again.</summary>
    private void End()
    {
        try
        {
            _engine.Stop(Now);
            _carryOut(_outbox);
        }
        catch (Exception e)
        {
            _failed(e);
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
            // Before all queued items: a node that first read its peers' notices would follow them instead of its own store.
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

        _carryOut(_outbox);
        _outbox.Clear();
        Arm(_engine.NextDeadline);
    }

    private void Arm(long deadline)
    {
        // A timer that fires too early costs one empty batch. Setting it for each message would cost more.
        if (deadline < Volatile.Read(ref _armedFor))
        {
            Volatile.Write(ref _armedFor, deadline);
            var wait = TimeSpan.FromTicks(Math.Max(deadline - Now, 0));
            _timer.Change(wait + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
        }
    }

    private readonly record struct Item(Action<AgreementEngine, long> Action, int Bytes);
}
