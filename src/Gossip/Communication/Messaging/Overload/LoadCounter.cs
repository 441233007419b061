namespace Gossip.Messaging;

/// <summary>
/// Keeps the <see cref="HandlerLoad"/> of the node and of each handler. A message has a place until it starts, and its bytes until it ends. Guarded by the lock
/// of <see cref="HandlerDispatcher"/>.
/// </summary>
internal sealed class LoadCounter(FlowLimits limits)
{
    /// <summary>About the size of a waiting message's objects.</summary>
    private const int MessageOverhead = 512;

    /// <summary>About the size of its entry in the queue of one handler.</summary>
    private const int CopyOverhead = 128;

    public HandlerLoad Node { get; } = new();

    /// <summary>The number of messages that wait for a slot or at a gate. Unlike <see cref="HandlerLoad.Places"/>, it counts each copy.</summary>
    public int Waiting { get; private set; }

    /// <summary>Takes the place and the bytes of a message, for all its copies.</summary>
    public void TakeRoom(HandlerLoad account, MessageContext context, int copies)
    {
        var bytes = BytesOf(context, copies);
        Node.Bytes += bytes;
        account.Bytes += bytes;
        Node.Places++;
        account.Places++;
    }

    public void BeginWaiting(in InboundMessage message)
    {
        Waiting++;
        message.Handler.Unfinished++;
    }

    public void EndWaiting(in InboundMessage message)
    {
        Waiting--;
        if (message.Shared is not { } shared || --shared.Unstarted == 0)
        {
            Node.Places--;
            AccountOf(message).Places--;
        }
    }

    public void EndAllWaiting()
    {
        Waiting = 0;
        Node.Places = 0;
    }

    public void Finish(in InboundMessage message)
    {
        message.Handler.Unfinished--;
        if (message.Shared is not { } shared || --shared.Unfinished == 0)
        {
            var bytes = BytesOf(message.Context, message.Shared?.Copies ?? 1);
            Node.Bytes -= bytes;
            AccountOf(message).Bytes -= bytes;
        }
    }

    /// <summary>Removes a message that will never start from the load.</summary>
    public void Withdraw(in InboundMessage message)
    {
        EndWaiting(message);
        Finish(message);
    }

    /// <summary>Changes the thread count too, because a call occupies a thread when it begins and when it ends.</summary>
    public void AddRunning(HandlerEntry handler, int count)
    {
        Node.Running += count;
        handler.Load.Running += count;
        AddThreads(handler, count);
    }

    public void AddThreads(HandlerEntry handler, int count)
    {
        Node.Threads += count;
        handler.Load.Threads += count;
    }

    private static HandlerLoad AccountOf(in InboundMessage message) => message.Shared?.Account ?? message.Handler.Load;

    private long BytesOf(MessageContext context, int copies)
    {
        var held = context.HeldBytes;
        var all = (long)context.BytesWithHeaders + MessageOverhead + (copies * CopyOverhead);
        return held + Math.Min(all - held, limits.OverheadBytes);
    }
}
