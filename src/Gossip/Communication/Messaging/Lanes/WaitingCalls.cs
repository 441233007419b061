namespace Gossip.Messaging;

/// <summary>A call that cannot start yet, with its encoded message.</summary>
internal sealed class WaitingCall(PendingCall call, ReadOnlyMemory<byte> message, QueueFullMode whenFull, bool hasSlot)
{
    public PendingCall Call => call;

    public ReadOnlyMemory<byte> Message => message;

    public QueueFullMode WhenFull => whenFull;

    /// <summary>Whether the call already holds one of the <see cref="MessagingOptions.MaxPending"/> slots.</summary>
    public bool HasSlot { get; set; } = hasSlot;

    /// <summary>Set while the call may be dropped for a newer one.</summary>
    public LinkedListNode<WaitingCall>? DroppableNode { get; set; }
}

/// <summary>The calls to one node that cannot start yet, oldest first. Requests have a line of their own, because no window holds them up.</summary>
internal sealed class WaitingCalls
{
    private readonly LinkedList<WaitingCall> _messages = new();
    private readonly LinkedList<WaitingCall> _requests = new();
    private readonly LinkedList<WaitingCall> _droppable = new();

    public int Count => _messages.Count + _requests.Count;

    public IEnumerable<PendingCall> All => _messages.Concat(_requests).Select(static waiting => waiting.Call);

    public WaitingCall? FirstOf(MessageMode mode) => LineOf(mode).First?.Value;

    public WaitingCall? LastOf(MessageMode mode) => LineOf(mode).Last?.Value;

    /// <summary>Gets the oldest message with <see cref="QueueFullMode.DropOldest"/>, if too many of those wait for a slot.</summary>
    public WaitingCall? FindExcess(int maxDroppable) => _droppable.Count > maxDroppable ? _droppable.First!.Value : null;

    public void Add(WaitingCall waiting)
    {
        waiting.Call.WaitingNode = LineOf(waiting.Call.Mode).AddLast(waiting);
        if (waiting is { WhenFull: QueueFullMode.DropOldest, HasSlot: false })
        {
            waiting.DroppableNode = _droppable.AddLast(waiting);
        }
    }

    public void GiveSlot(WaitingCall waiting)
    {
        waiting.HasSlot = true;
        RemoveDroppable(waiting);
    }

    public void Remove(WaitingCall waiting)
    {
        LineOf(waiting.Call.Mode).Remove(waiting.Call.WaitingNode!);
        waiting.Call.WaitingNode = null;
        RemoveDroppable(waiting);
    }

    private void RemoveDroppable(WaitingCall waiting)
    {
        if (waiting.DroppableNode is { } node)
        {
            _droppable.Remove(node);
            waiting.DroppableNode = null;
        }
    }

    private LinkedList<WaitingCall> LineOf(MessageMode mode) => mode == MessageMode.Request ? _requests : _messages;
}
