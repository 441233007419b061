namespace Gossip;

/// <summary>The delivery guarantee of a message.</summary>
public enum Delivery
{
    /// <summary>
    /// The message is sent once, and may be lost. It travels in a datagram if it fits, and otherwise on a connection. Each target handles it at most once. A
    /// target drops a message that was overtaken by 1024 later best-effort packets from the same sender.
    /// </summary>
    /// <remarks>
    /// Messages to <see cref="Target.All"/> are an exception: they are spread by gossip, whatever their size. A member that missed such a message, or that
    /// joins later, still receives it within <see cref="MessagingOptions.BroadcastWindow"/>.
    /// </remarks>
    BestEffort = 0,

    /// <summary>
    /// The message is sent on a connection and retried until its timeout, even across reconnects. Each target handles it at most once, and acknowledges it
    /// when its handler ends.
    /// </summary>
    Reliable = 1,
}
