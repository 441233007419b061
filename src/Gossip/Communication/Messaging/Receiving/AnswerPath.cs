namespace Gossip.Messaging;

/// <summary>The return path for answers (acknowledgements, replies and errors) to one sender. Thread-safe.</summary>
internal abstract class AnswerPath
{
    /// <summary>The path that puts the answers on the network: this one, unless it only passes them on. Null if the sender is this node.</summary>
    public virtual AnswerPath? Outlet => this;

    /// <summary>Records that a reliable message was handled. This has its own method because it is by far the most common answer.</summary>
    public abstract void AddHandled(ulong sequence);

    /// <summary>Records the outcome of a message or request.</summary>
    public abstract void Add(MessageMode mode, ulong sequence, in Answer answer);

    /// <summary>Lets the thread pool send the recorded answers, so that those of the handlers that end meanwhile share the packet.</summary>
    public virtual void SendSoon()
    {
        // Only lanes put several answers into a packet.
    }

    /// <summary>Sends the recorded answers.</summary>
    /// <param name="mayDefer">
    /// Whether the calling thread has more messages to handle. If true, sending may be deferred, so that several answers share a packet.
    /// </param>
    public virtual void Send(bool mayDefer)
    {
        // An answer to this node has arrived already.
    }
}
