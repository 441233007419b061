using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// The waiting messages of all handlers. Each passes its handler's gates (<see cref="HandlerGate"/>), and the handlers then get slots in turn. Guarded by the
/// lock of <see cref="HandlerDispatcher"/>.
/// </summary>
internal sealed class HandlerScheduler(FlowLimits limits, HandlerLoad node)
{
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
        message.Handler.LeaveGates(message, _passed);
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
    public bool TryTakeReady(out InboundMessage message, [NotNullWhen(true)] out SlotGroup? group)
    {
        message = default;
        group = null;
        for (var left = _ready.Count; left > 0 && group is null; left--)
        {
            var handler = _ready.Peek();
            if (AdmissionPolicy.HasCapacity(limits, node, handler.Load))
            {
                var separatesHops = handler.Load.HasSent || handler.OnlyForwards;
                _ = handler.Ready.TryBegin(limits.RunningPerHandler, separatesHops, out message, out group); // a closed handler has no messages left
            }

            if (handler.Ready.Count == 0)
            {
                _ready.Dequeue().Ready.IsListed = false;
            }
            else if (_ready.Count > 1)
            {
                _ready.Enqueue(_ready.Dequeue());
            }
        }

        return group is not null;
    }

    /// <summary>Removes the messages that would be refused at their turn.</summary>
    public List<InboundMessage> TakeLate(Instant now)
    {
        List<InboundMessage> late = [];
        foreach (var handler in _gated)
        {
            handler.TakeLateAtGates(now, late);
        }

        foreach (var message in _ready.SelectMany(handler => handler.Ready.TakeLate(now)).ToList())
        {
            LeaveGates(message);
            late.Add(message);
        }

        return late;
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
        var ready = message.Handler.Ready;
        if (!ready.IsListed)
        {
            ready.IsListed = true;
            _ready.Enqueue(message.Handler);
        }

        ready.Add(message, GroupOf(message), limits.RunningPerHandler);
    }

    private int GroupOf(in InboundMessage message)
    {
        if (!limits.HasSlotsPerHandler)
        {
            return 0; // all messages share one limit, and begin in their order
        }

        return message.Arrival.MayWait && message.Handler.IsLimitedByClient ? SlotGroup.Unlimited : message.Arrival.Hops;
    }
}
