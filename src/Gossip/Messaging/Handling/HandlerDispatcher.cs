using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>Queues received messages, and runs their handlers on the thread pool. Both the queue and the concurrency are bounded.</summary>
/// <remarks>
/// Each running message occupies a slot (<see cref="HandlerSlot"/>). Before it gets a slot, a message may wait at gates (<see cref="HandlerGate"/>), which
/// enforce its handler's ordering and concurrency limit. Handlers get slots in turn, and extra slots are reserved for handlers with no running message. A slow
/// or hanging handler therefore cannot starve the others, unless the extra slots run out, too.
/// </remarks>
internal sealed class HandlerDispatcher(OverloadRule rule, TimeProvider threadTime, Func<InboundMessage, ValueTask> run)
{
    private readonly HandlerRoom _room = new(rule);
    private readonly int _maxRunning = rule.Options.HandlerConcurrency;
    private readonly int _maxThreads = rule.Options.HandlerThreads;
    private readonly Lock _gate = new();
    private readonly Queue<HandlerEntry> _readyHandlers = new(); // handlers with messages that only wait for a slot
    private readonly Queue<InboundMessage> _passed = new(); // messages that have just passed their last gate
    private readonly List<HandlerSlot> _allSlots = []; // created on demand
    private readonly Stack<HandlerSlot> _idleSlots = new(); // the idle ones
    private readonly HashSet<HandlerEntry> _gatedHandlers = []; // handlers whose gates are in use
    private readonly HashSet<HandlerSlot> _excluded = []; // slots that WhenIdle ignores, because their handlers are awaiting WhenIdle
    private int _running;
    private int _threads; // running handlers that occupy a thread, as opposed to being suspended in an await
    private int _waiting; // messages that wait for a slot or at a gate
    private bool _closed;
    private TaskCompletionSource? _idle;

    /// <summary>Gives threads to the slots that have got a message.</summary>
    private readonly WorkChain _chain = new(threadTime, HandlerSlot.FlushAnswers) { Patience = BlockingCheck.DelayAt };

    /// <summary>Names this node in a refusal.</summary>
    public Func<string> DescribeNode { get; init; } = static () => "the target";

    public int Running
    {
        get
        {
            lock (_gate)
            {
                return _running;
            }
        }
    }

    /// <summary>The number of waiting messages. It is read without the lock, so it can be slightly outdated.</summary>
    public int Waiting => _room.Places;

    public bool HasWaiting => _waiting > 0 || _chain.HasWaiting;

    /// <summary>Whether half of the queue is in use. Like <see cref="Waiting"/>, it is a hint.</summary>
    public bool HasBacklog => _room.IsHalfFull;

    /// <summary>Whether a handler occupies a thread, or is about to start.</summary>
    public bool IsBusy => Volatile.Read(ref _threads) > 0;

    /// <summary>
    /// Whether a message of this size would be accepted now. Unless the caller holds the lock, the result is only a hint. Callers use the hint to avoid copying
    /// a message that would be refused.
    /// </summary>
    public bool HasRoom(HandlerEntry handler, int size, bool mayWait) => !_closed && FindShortage(handler, size, mayWait) == Shortage.None;

    /// <summary>Gets the reason why a message of this size was refused.</summary>
    public string GetRefusalReason(HandlerEntry handler, int size, bool mayWait)
    {
        if (_closed)
        {
            return Refusal.Stopping;
        }

        if (mayWait && rule.LetsMessagesWait)
        {
            return Refusal.SlowHandler(DescribeNode());
        }

        return FindShortage(handler, size, mayWait) switch
        {
            Shortage.Bytes => Refusal.TargetBufferFull,
            Shortage.Places => Refusal.TargetQueueFull,
            _ => Refusal.Overloaded, // there is room again
        };
    }

    /// <summary>Runs work after the handlers that have a slot. While they are quick, their thread does it.</summary>
    public void RunBehindHandlers(IChainedWork work) => _chain.Add(work);

    /// <summary>Counts bytes that wait elsewhere against the limit of bytes, unless they do not fit. A negative number gives them back.</summary>
    public bool TryReserve(int bytes)
    {
        lock (_gate)
        {
            return _room.TryReserve(bytes);
        }
    }

    /// <summary>Accepts a message, unless there is no room for it or its handler is closed. Never blocks.</summary>
    public bool TryEnqueue(in InboundMessage message) => Enqueue(new(in message)) == 1;

    /// <summary>Accepts messages up to the first that <see cref="TryEnqueue"/> would refuse, and returns their number.</summary>
    public int Enqueue(ReadOnlySpan<InboundMessage> messages)
    {
        lock (_gate)
        {
            var count = 0;
            while (count < messages.Length && TryAccept(messages[count]))
            {
                count++;
            }

            return count;
        }
    }

    /// <summary>Takes the place for a message that goes to several handlers. The caller then passes each copy to <see cref="TryEnqueue"/>.</summary>
    public SharedPlace? TryShare(HandlerEntry account, MessageContext context, bool mayWait, int copies)
    {
        lock (_gate)
        {
            return TryTakePlace(account, context, mayWait, copies) ? new SharedPlace(account, copies) : null;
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

            InboundMessage[] waiting = [.. handler.TakeReady(), .. handler.TakeWaitingAtGates()];
            foreach (var message in waiting)
            {
                DecrementWaiting(message);
                ReleaseBytes(message);
            }

            _gatedHandlers.Remove(handler);
            SignalWhenIdle();
            var slots = _allSlots.FindAll(slot => slot.Count > 0 && slot.Messages[0].Handler == handler);
            return (
                [.. slots.SelectMany(static slot => slot.TakeUnstarted()), .. waiting],
                Task.WhenAll(slots.Where(slot => slot != caller).Select(static slot => slot.WhenEnded())));
        }
    }

    /// <summary>Removes the messages at the front of each queue whose senders no longer wait. The caller answers them.</summary>
    public List<InboundMessage> TakeExpired(long now)
    {
        List<InboundMessage> expired = [];
        lock (_gate)
        {
            foreach (var handler in _gatedHandlers)
            {
                handler.TakeExpiredAtGates(now, expired);
            }

            foreach (var handler in _readyHandlers.ToArray())
            {
                while (handler.Ready.TryPeek(out var message) && message.Arrival.IsExpired(now))
                {
                    LeaveGates(message); // while it is still in the queue, so that the handler is not listed as ready twice
                    expired.Add(handler.Ready.Dequeue());
                }
            }

            foreach (var message in expired)
            {
                DecrementWaiting(message);
                ReleaseBytes(message);
            }

            StartSlots(); // also takes the handlers without messages off the list
            SignalWhenIdle();
        }

        return expired;
    }

    /// <summary>Excludes a handler from <see cref="WhenIdle"/> until it ends, because the handler would otherwise wait for itself.</summary>
    public void Exclude(HandlerSlot slot)
    {
        lock (_gate)
        {
            if (_allSlots.Contains(slot) && slot.Count > 0 && _excluded.Add(slot))
            {
                SignalWhenIdle();
            }
        }
    }

    /// <summary>Stops counting an awaiting handler towards the thread limit, until <see cref="Resume"/>.</summary>
    public void Suspend(HandlerSlot slot)
    {
        lock (_gate)
        {
            _threads--;
            slot.Messages[0].Handler.Threads--;
            if (slot.Messages[0].Handler.OrdersOnlyStart)
            {
                slot.HasLeftGates = true;
                LeaveGates(slot.Messages[0]);
            }

            StartSlots();
        }
    }

    public void Resume(HandlerSlot slot)
    {
        lock (_gate)
        {
            _threads++;
            slot.Messages[0].Handler.Threads++;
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

    /// <summary>Stops accepting messages. Returns the accepted messages that have not started.</summary>
    public InboundMessage[] Close()
    {
        lock (_gate)
        {
            _closed = true;
            InboundMessage[] unstarted =
            [
                .. _allSlots.SelectMany(static slot => slot.TakeUnstarted()),
                .. _readyHandlers.SelectMany(static handler => handler.TakeReady()),
                .. _gatedHandlers.SelectMany(static handler => handler.TakeWaitingAtGates()),
            ];
            _readyHandlers.Clear();
            _waiting = 0;
            _room.ReleaseAllPlaces();
            return unstarted;
        }
    }

    /// <summary>Gives a slot its next messages. Returns false when there are none for it. The slot is then idle, and another thread may use it.</summary>
    public bool TryAssignNext(HandlerSlot slot)
    {
        lock (_gate)
        {
            var last = ReleaseQueueSpace(slot);

            // A batch of slow messages occupies its slot for a long time, so batches are used only while at least half of the slots are free.
            if (_readyHandlers.Count == 0 && _running <= _maxRunning / 2 && _threads <= _maxThreads / 2
                && last.Handler.GetSoleGate(last) is { } gate && slot.TryAssignBatch(gate))
            {
                return true;
            }

            _running--;
            _threads--;
            last.Handler.Running--;
            last.Handler.Threads--;
            if (last.Handler.HasGates && !slot.HasLeftGates)
            {
                LeaveGates(last);
            }

            var hasNext = TryTakeReady(out var next);
            if (hasNext)
            {
                slot.Assign(next);
            }
            else
            {
                _idleSlots.Push(slot);
            }

            StartSlots();
            SignalWhenIdle();
            return hasNext;
        }
    }

    private Shortage FindShortage(HandlerEntry handler, int size, bool mayWait)
    {
        var shortage = _room.FindShortage(handler, size, mayWait);
        if (shortage != Shortage.Places)
        {
            return shortage;
        }

        if (handler.Waiting == 0 && HasSlot(handler))
        {
            return Shortage.None; // it starts at once
        }

        // A queue that looks full may have room. A batch counts as waiting until its end, but each of its answers lets the sender send another message.
        lock (_gate)
        {
            for (var i = 0; i < _allSlots.Count && _gatedHandlers.Count > 0; i++)
            {
                Settle(_allSlots[i], _allSlots[i].Started);
            }

            return _room.FindShortage(handler, size, mayWait);
        }
    }

    // The members below are called with the lock held.

    private bool IsIdle => _running == _excluded.Count && _waiting == 0;

    private bool TryAccept(in InboundMessage message)
    {
        var handler = message.Handler;
        if (message.Shared is null && !TryTakePlace(handler, message.Context, message.Arrival.MayWait, copies: 1))
        {
            return false;
        }

        _waiting++;
        handler.Unfinished++;
        if (handler.IsClosed || _closed)
        {
            DecrementWaiting(message);
            ReleaseBytes(message);
            return false;
        }

        EnterGates(message);
        return true;
    }

    private void SignalWhenIdle()
    {
        if (IsIdle)
        {
            _idle?.TrySetResult();
            _idle = null;
        }
    }

    /// <summary>
    /// Whether a handler can get a slot. A shared limit is doubled for a handler that uses none of it, so that other handlers cannot starve it. The exception
    /// is a concurrency of 1, which promises that messages are handled one at a time.
    /// </summary>
    private bool HasSlot(HandlerEntry handler)
    {
        if (rule.IsConcurrencyPerHandler)
        {
            var maxThreads = handler.Threads == 0 ? 2 * _maxThreads : _maxThreads;
            return handler.Running < _maxRunning && _threads < maxThreads;
        }

        var multiplier = handler.Running == 0 && _maxRunning > 1 ? 2L : 1;
        return _running < _maxRunning * multiplier && _threads < _maxThreads * multiplier;
    }

    private bool TryTakePlace(HandlerEntry account, MessageContext context, bool mayWait, int copies)
    {
        if (!HasRoom(account, context.HeldBytes, mayWait))
        {
            return false;
        }

        _room.Take(account, context, copies);
        return true;
    }

    /// <summary>Stops counting the first messages of a slot's batch as waiting.</summary>
    private void Settle(HandlerSlot slot, int count)
    {
        while (slot.HasBatch && !_closed && slot.Settled < count)
        {
            DecrementWaiting(slot.Messages[slot.Settled++]);
        }
    }

    private void ReleaseBytes(in InboundMessage message)
    {
        message.Handler.Unfinished--;
        _room.ReleaseBytes(message);
    }

    /// <summary>Releases the queue space of the messages that a slot has handled. Returns the last of these messages.</summary>
    private InboundMessage ReleaseQueueSpace(HandlerSlot slot)
    {
        Settle(slot, slot.Count);
        foreach (ref readonly var message in slot.Messages)
        {
            ReleaseBytes(message);
        }

        if (_excluded.Count > 0)
        {
            _excluded.Remove(slot);
        }

        var last = slot.Messages[^1];
        slot.Clear();
        return last;
    }

    private void EnterGates(in InboundMessage message)
    {
        if (message.Handler.HasGates)
        {
            if (message.Handler.IsIdle)
            {
                _gatedHandlers.Add(message.Handler);
            }

            if (!message.Handler.TryEnterGates(message))
            {
                return;
            }
        }

        MarkReady(message);
        StartSlots();
    }

    private void MarkReady(in InboundMessage message)
    {
        if (message.Handler.Ready.Count == 0)
        {
            _readyHandlers.Enqueue(message.Handler);
        }

        message.Handler.Ready.Enqueue(message);
    }

    private void DecrementWaiting(in InboundMessage message)
    {
        _waiting--;
        _room.ReleasePlace(message);
    }

    private void LeaveGates(in InboundMessage message)
    {
        message.Handler.LeaveGates(message, _passed);
        while (_passed.TryDequeue(out var next))
        {
            MarkReady(next);
        }

        if (message.Handler.IsIdle)
        {
            _gatedHandlers.Remove(message.Handler);
        }
    }

    /// <summary>Takes a message from the next handler, in round-robin order, that can get a slot. Counts the message as running.</summary>
    private bool TryTakeReady(out InboundMessage message)
    {
        message = default;
        for (var left = _readyHandlers.Count; left > 0; left--)
        {
            var handler = _readyHandlers.Peek();
            var isTaken = HasSlot(handler) && handler.Ready.TryDequeue(out message); // a closed handler has no messages left
            if (handler.Ready.Count == 0)
            {
                _readyHandlers.Dequeue();
                handler.Ready.ShrinkAfterBurst();
            }
            else if (_readyHandlers.Count > 1)
            {
                _readyHandlers.Enqueue(_readyHandlers.Dequeue());
            }

            if (isTaken)
            {
                DecrementWaiting(message);
                _running++;
                _threads++;
                handler.Running++;
                handler.Threads++;
                return true;
            }
        }

        return false;
    }

    private void StartSlots()
    {
        while (TryTakeReady(out var message))
        {
            if (!_idleSlots.TryPop(out var slot))
            {
                slot = new HandlerSlot(this, run);
                _allSlots.Add(slot);
            }

            slot.Assign(message);
            _chain.Add(slot);
        }
    }
}
