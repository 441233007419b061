namespace Gossip;

/// <summary>
/// The reaction to a full queue. For a best-effort message, that is the send queue of the connection. For a reliable message, the queue is full when the
/// node has <see cref="MessagingOptions.MaxPending"/> unfinished sends.
/// </summary>
public enum QueueFullMode
{
    /// <summary>The message waits for room until its timeout. So senders cannot be faster than receivers.</summary>
    Wait = 0,

    /// <summary>The message is refused at once.</summary>
    Fail = 1,

    /// <summary>
    /// The message waits for room. If more than <see cref="MessagingOptions.SendQueue"/> messages wait for one member, the oldest is refused.
    /// </summary>
    DropOldest = 2,
}
