namespace Gossip;

/// <summary>
/// Specifies how a send behaves when its queue is full. For a best-effort message, that is the send queue of its connection. For a reliable message, the
/// queue is full when <see cref="MessagingOptions.MaxPending"/> of this node's reliable messages and requests are awaiting an answer.
/// </summary>
/// <remarks>With Orleans, the default of that limit counts only the calls of the same type to the same node.</remarks>
public enum QueueFullMode
{
    /// <summary>The message waits for queue space until its timeout. This slows a sender down to the speed of its receivers.</summary>
    Wait = 0,

    /// <summary>The message is refused at once.</summary>
    Fail = 1,

    /// <summary>
    /// The message waits for queue space. If more than <see cref="MessagingOptions.SendQueue"/> messages wait for one member, the oldest is refused.
    /// </summary>
    DropOldest = 2,
}
