namespace Gossip.Messaging;

/// <summary>The slots of one <see cref="HandlerDispatcher"/>, whose lock guards them. They are created on demand, and reused.</summary>
internal sealed class SlotPool(HandlerDispatcher dispatcher, Func<InboundMessage, ValueTask> run)
{
    /// <summary>Enough for ordinary traffic. A burst to many handlers must not keep its memory.</summary>
    private const int MaxIdle = 4 * MessageLimits.DefaultConcurrency;

    private readonly List<HandlerSlot> _all = [];
    private readonly Stack<HandlerSlot> _idle = new();

    /// <summary>An idle slot has no messages.</summary>
    public IReadOnlyList<HandlerSlot> All => _all;

    public HandlerSlot Rent()
    {
        if (!_idle.TryPop(out var slot))
        {
            slot = new HandlerSlot(dispatcher, run) { Index = _all.Count };
            _all.Add(slot);
        }

        return slot;
    }

    public void Return(HandlerSlot slot)
    {
        if (_idle.Count < MaxIdle)
        {
            _idle.Push(slot);
            return;
        }

        var last = _all[^1];
        last.Index = slot.Index;
        _all[slot.Index] = last;
        _all.RemoveAt(_all.Count - 1);
    }
}
