namespace Gossip.Messaging;

/// <summary>
/// The waiting messages of all handlers. Each passes its handler's gates (<see cref="HandlerGate"/>), and the handlers then get slots in turn. Guarded by the
/// lock of <see cref="HandlerDispatcher"/>.
/// </summary>
internal sealed class HandlerTurns(FlowLimits limits, Load node, BacklogClock clock)
{
    /// <summary>The share of a timeout after which a handler counts as stuck. Few sends take that long, and the rest is enough for a cascade to end.</summary>
    private const double StuckShare = 0.2;

    private readonly Queue<HandlerEntry> _ready = new(); // handlers with messages that only wait for a slot
    private readonly HashSet<HandlerEntry> _gated = []; // handlers whose gates are in use
    private readonly Queue<InboundMessage> _passed = new(); // messages that have just passed their last gate

    public bool HasReady => _ready.Count > 0;

    public bool HasGated => _gated.Count > 0;

    /// <summary>Adds a message. Returns false if it waits at a gate.</summary>
    public bool Add(in InboundMessage message)
    {
        var handler = message.Handler;
        if (handler.HasGates)
        {
            if (handler.IsIdle)
            {
                _gated.Add(handler);
            }

            if (!handler.TryEnterGates(message))
            {
                return false;
            }
        }

        MarkReady(message);
        return true;
    }

    /// <summary>Lets the next messages pass the gates that a message has held.</summary>
    public void LeaveGates(in InboundMessage message)
    {
        message.Handler.LeaveGates(message, clock, _passed);
        while (_passed.TryDequeue(out var next))
        {
            MarkReady(next);
        }

        if (message.Handler.IsIdle)
        {
            _gated.Remove(message.Handler);
        }
    }

    /// <summary>Takes a message from the next handler, in round-robin order, that can get a slot.</summary>
    public bool TryTakeReady(out InboundMessage message)
    {
        message = default;
        for (var left = _ready.Count; left > 0; left--)
        {
            var handler = _ready.Peek();
            var isTaken = FlowRule.MayStart(limits, node, handler.Load)
                && handler.Ready.TryTake(handler.Load.Running, clock, out message); // a closed handler has no messages left
            if (handler.Ready.Count == 0)
            {
                _ready.Dequeue();
            }
            else if (_ready.Count > 1)
            {
                _ready.Enqueue(_ready.Dequeue());
            }

            if (isTaken)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Removes the messages at the front of each line whose senders no longer wait.</summary>
    public List<InboundMessage> TakeExpired()
    {
        var now = clock.Now;
        List<InboundMessage> expired = [];
        foreach (var handler in _gated)
        {
            handler.TakeExpiredAtGates(clock, expired);
        }

        foreach (var handler in _ready.ToArray())
        {
            while (handler.Ready.TryPeekExpired(now, out var message))
            {
                LeaveGates(message); // while it is still in the line, so that the handler is not listed as ready twice
                _ = handler.Ready.TryTakeExpired(now, out _);
                expired.Add(message);
            }
        }

        return expired;
    }

    /// <summary>Lets each handler lend its slots whose calls all await their sends, and whose line stands still.</summary>
    public void LendWhereStuck()
    {
        foreach (var handler in _ready)
        {
            var load = handler.Load;
            load.LendsSlots |= load.Sending > 0 && load.Sending == load.Running && handler.Ready.HasStoodFor(StuckShare, clock.Now);
        }
    }

    public InboundMessage[] TakeAllOf(HandlerEntry handler)
    {
        _gated.Remove(handler);
        return [.. handler.Ready.TakeAll(), .. handler.TakeWaitingAtGates()];
    }

    public InboundMessage[] TakeAll()
    {
        InboundMessage[] messages =
        [
            .. _ready.SelectMany(static handler => handler.Ready.TakeAll()),
            .. _gated.SelectMany(static handler => handler.TakeWaitingAtGates()),
        ];
        _ready.Clear();
        return messages;
    }

    private void MarkReady(in InboundMessage message)
    {
        if (message.Handler.Ready.Count == 0)
        {
            _ready.Enqueue(message.Handler);
        }

        message.Handler.Ready.Add(message);
    }
}
