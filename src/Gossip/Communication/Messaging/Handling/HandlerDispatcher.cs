using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>Queues received messages as <see cref="AdmissionPolicy"/> allows, and runs their handlers on the thread pool. Thread-safe.</summary>
/// <remarks>A message waits in <see cref="HandlerScheduler"/>, and then runs in a <see cref="HandlerSlot"/>. <see cref="LoadCounter"/> counts both.</remarks>
internal sealed class HandlerDispatcher
{
    private readonly Lock _gate = new();
    private readonly FlowLimits _limits;
    private readonly LoadCounter _counter;
    private readonly HandlerLoad _load;
    private readonly HandlerScheduler _turns;
    private readonly SlotPool _slots;
    private readonly OrderedWorkQueue _chain; // gives threads to the slots that have got a message
    private readonly HashSet<HandlerSlot> _excluded = []; // slots that WhenIdle ignores, because their handlers are awaiting WhenIdle
    private bool _closed;
    private TaskCompletionSource? _idle;

    public HandlerDispatcher(FlowLimits limits, TimeProvider threadTime, Func<InboundMessage, ValueTask> run)
    {
        _limits = limits;
        _counter = new LoadCounter(limits);
        _load = _counter.Node;
        _turns = new HandlerScheduler(limits, _load);
        _slots = new SlotPool(this, run);
        _chain = new OrderedWorkQueue(threadTime, HandlerSlot.FlushAnswers) { WatchdogDelay = BlockedThreadTimer.DelayAt };
    }

    public FlowLimits Limits => _limits;

    public int Running
    {
        get
        {
            lock (_gate)
            {
                return _load.Running;
            }
        }
    }

    /// <summary>The number of waiting messages. It is read without the lock, so it can be slightly outdated.</summary>
    public int Waiting => _load.Places;

    public bool HasWaiting => _counter.Waiting > 0 || _chain.HasWaiting;

    /// <summary>Whether half of the queue is in use. Like <see cref="Waiting"/>, it is a hint.</summary>
    public bool HasBacklog => _load.Places > _limits.ImpatientQueue.PlacesPerHandler / 2;

    /// <summary>Whether a handler occupies a thread, or is about to start.</summary>
    public bool IsBusy
    {
        get
        {
            lock (_gate)
            {
                return _load.Threads > 0;
            }
        }
    }

    /// <summary>
    /// Gets what would happen to a message of this size now. Unless the caller holds the lock, the result is only a hint. Callers use the hint to avoid copying
    /// a message that would be refused.
    /// </summary>
    public Admission Evaluate(HandlerEntry handler, int size, bool mayWait)
    {
        var admission = _closed ? Admission.Closed : AdmissionPolicy.Evaluate(_limits, _load, handler.Load, size, mayWait);
        if (admission != Admission.NoPlace)
        {
            return admission;
        }

        // A queue that looks full may have room. A batch counts as waiting until its end, but each of its answers lets the sender send another message.
        lock (_gate)
        {
            for (var i = 0; i < _slots.All.Count && _turns.HasGated; i++)
            {
                Settle(_slots.All[i], _slots.All[i].Started);
            }

            return AdmissionPolicy.Evaluate(_limits, _load, handler.Load, size, mayWait);
        }
    }

    /// <summary>Runs work after the handlers that have a slot. While they are quick, their thread does it.</summary>
    public void RunBehindHandlers(IOrderedWorkItem work) => _chain.Add(work);

    /// <summary>Accepts or refuses a message. Never blocks.</summary>
    public Admission Enqueue(in InboundMessage message)
    {
        lock (_gate)
        {
            return Admit(message);
        }
    }

    /// <summary>Accepts messages up to the first refusal. Returns their number, and what has happened to the last one that was tried.</summary>
    public (int Accepted, Admission Last) Enqueue(ReadOnlySpan<InboundMessage> messages)
    {
        lock (_gate)
        {
            for (var i = 0; i < messages.Length; i++)
            {
                var admission = Admit(messages[i]);
                if (!admission.IsAccepted())
                {
                    return (i, admission);
                }
            }

            return (messages.Length, Admission.Wait);
        }
    }

    /// <summary>Takes the place for a message that goes to several handlers. If that is accepted, the caller enqueues each copy.</summary>
    public Admission Share(HandlerEntry account, MessageContext context, bool mayWait, int copies)
    {
        lock (_gate)
        {
            return TakeRoom(account, context, mayWait, copies);
        }
    }

    /// <summary>Closes a handler. Returns its messages that have not begun, and a task that completes when its running calls have ended.</summary>
    /// <param name="handler">The handler.</param>
    /// <param name="caller">The slot of the calling code, whose call is not awaited, or null.</param>
    public (InboundMessage[] Unstarted, Task Ended) Close(HandlerEntry handler, HandlerSlot? caller)
    {
        lock (_gate)
        {
            handler.IsClosed = true;
            if (handler.Unfinished == 0)
            {
                return ([], Task.CompletedTask);
            }

            var waiting = _turns.TakeAllOf(handler);
            foreach (var message in waiting)
            {
                _counter.Withdraw(message);
            }

            SignalWhenIdle();
            var slots = _slots.All.Where(slot => slot.Count > 0 && slot.Handler == handler).ToList();
            return (
                [.. slots.SelectMany(static slot => slot.TakeUnstarted()), .. waiting],
                Task.WhenAll(slots.Where(slot => slot != caller).Select(static slot => slot.WhenEnded())));
        }
    }

    /// <summary>Stops accepting messages. Returns the accepted messages that have not started.</summary>
    public InboundMessage[] Close()
    {
        lock (_gate)
        {
            _closed = true;
            _counter.EndAllWaiting();
            return [.. _slots.All.SelectMany(static slot => slot.TakeUnstarted()), .. _turns.TakeAll()];
        }
    }

    /// <summary>Removes the waiting messages that would be refused at their turn. The caller answers them.</summary>
    public List<InboundMessage> Sweep(Instant now)
    {
        lock (_gate)
        {
            var late = _turns.TakeLate(now);
            foreach (var message in late)
            {
                _counter.Withdraw(message);
            }

            StartSlots(); // also takes the handlers without messages off the list
            SignalWhenIdle();
            return late;
        }
    }

    /// <summary>Completes when no message is running or waiting.</summary>
    public Task WhenIdle()
    {
        lock (_gate)
        {
            return IsIdle ? Task.CompletedTask : (_idle ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Excludes a handler from <see cref="WhenIdle"/> until it ends, because the handler would otherwise wait for itself.</summary>
    public void Exclude(HandlerSlot slot)
    {
        lock (_gate)
        {
            if (slot.Dispatcher == this && slot.Count > 0 && _excluded.Add(slot))
            {
                SignalWhenIdle();
            }
        }
    }

    // The members below are called by a slot, as its handler runs.

    /// <summary>Stops counting an awaiting handler towards the thread limit, until <see cref="Resume"/>.</summary>
    public void Suspend(HandlerSlot slot)
    {
        lock (_gate)
        {
            _counter.AddThreads(slot.Handler, -1);
            if (slot.Handler.OrdersOnlyStart)
            {
                slot.HasLeftGates = true;
                _turns.LeaveGates(slot.Messages[0]);
            }

            StartSlots();
        }
    }

    public void Resume(HandlerSlot slot)
    {
        lock (_gate)
        {
            _counter.AddThreads(slot.Handler, 1);
        }
    }

    public void OnFirstSend(HandlerLoad handler)
    {
        lock (_gate)
        {
            handler.HasSent = true;
            StartSlots();
        }
    }

    /// <summary>Gives a slot its next messages. Returns false when there are none for it. The slot is then idle, and another thread may use it.</summary>
    public bool TryAssignNext(HandlerSlot slot)
    {
        lock (_gate)
        {
            var last = Finish(slot);
            if (MayBatch && last.Handler.GetSoleGate(last) is { } gate && slot.TryAssignBatch(gate))
            {
                return true;
            }

            _counter.AddRunning(last.Handler, -1);
            last.Handler.Ready.End(slot.Group!, _limits.RunningPerHandler);
            if (last.Handler.HasGates && !slot.HasLeftGates)
            {
                _turns.LeaveGates(last);
            }

            var hasNext = TryStart(out var next, out var group);
            if (hasNext)
            {
                slot.Assign(next, group!);
                StartSlots();
            }
            else
            {
                _slots.Return(slot);
            }

            SignalWhenIdle();
            return hasNext;
        }
    }

    // The members below are called with the lock held.

    private bool IsIdle => _load.Running == _excluded.Count && _counter.Waiting == 0;

    /// <summary>A batch of slow messages occupies its slot for a long time, so batches are used only while at least half of the slots are free.</summary>
    private bool MayBatch => !_turns.HasReady && _load.Running <= _limits.RunningPerHandler / 2 && _load.Threads <= _limits.Threads / 2;

    private Admission Admit(in InboundMessage message)
    {
        var handler = message.Handler;
        var admission = message.Shared is null ? TakeRoom(handler, message.Context, message.Arrival.MayWait, copies: 1) : Admission.Wait;
        if (!admission.IsAccepted())
        {
            return admission;
        }

        if (_limits.UsesMargins && handler.Unfinished <= handler.Load.Running)
        {
            (handler.Margin ??= new()).OnNothingWaits();
        }

        _counter.BeginWaiting(message);
        if (handler.IsClosed || _closed)
        {
            _counter.Withdraw(message);
            return Admission.Closed;
        }

        if (_turns.Add(message))
        {
            StartSlots();
        }

        return admission;
    }

    private Admission TakeRoom(HandlerEntry account, MessageContext context, bool mayWait, int copies)
    {
        var admission = Evaluate(account, context.HeldBytes, mayWait);
        if (admission.IsAccepted())
        {
            _counter.TakeRoom(account.Load, context, copies);
        }

        return admission;
    }

    private void StartSlots()
    {
        while (TryStart(out var message, out var group))
        {
            var slot = _slots.Rent();
            slot.Assign(message, group);
            _chain.Add(slot);
        }
    }

    /// <summary>Takes the next message that can get a slot, and counts it as running.</summary>
    private bool TryStart(out InboundMessage message, [NotNullWhen(true)] out SlotGroup? group)
    {
        if (!_turns.TryTakeReady(out message, out group))
        {
            return false;
        }

        _counter.EndWaiting(message);
        _counter.AddRunning(message.Handler, 1);
        return true;
    }

    /// <summary>Removes the first messages of a slot's batch from the count of waiting messages.</summary>
    private void Settle(HandlerSlot slot, int count)
    {
        while (slot.HasBatch && !_closed && slot.Settled < count)
        {
            _counter.EndWaiting(slot.Messages[slot.Settled++]);
        }
    }

    /// <summary>Subtracts a slot's handled messages from the load. Returns the last of them.</summary>
    private InboundMessage Finish(HandlerSlot slot)
    {
        Settle(slot, slot.Count);
        foreach (ref readonly var message in slot.Messages)
        {
            _counter.Finish(message);
        }

        if (_excluded.Count > 0)
        {
            _excluded.Remove(slot);
        }

        var last = slot.Messages[^1];
        slot.Clear();
        return last;
    }

    private void SignalWhenIdle()
    {
        if (IsIdle)
        {
            _idle?.TrySetResult();
            _idle = null;
        }
    }
}
