namespace Gossip;

/// <summary>
/// The messages of a handler that are handled one after the other: those with equal keys. Messages with different keys are handled concurrently.
/// </summary>
/// <remarks>
/// Reliable messages of one sender with equal keys are handled in the order in which they were sent, even if some were lost and sent again. A message that
/// timed out or was cancelled at its sender does not hold back later ones.
/// </remarks>
public abstract class MessageOrdering
{
    private MessageOrdering()
    {
    }

    /// <summary>Handles all messages concurrently, in no order.</summary>
    public static MessageOrdering None { get; } = new Unordered();

    /// <summary>Handles the messages of each sender one after the other. A restarted node counts as another sender.</summary>
    public static MessageOrdering BySender { get; } = new Senders();

    /// <summary>
    /// Handles messages with the same value of a header one after the other, whatever their senders are. Messages without the header are not ordered.
    /// </summary>
    /// <param name="name">The key of the header, which is case-sensitive.</param>
    /// <returns>The ordering.</returns>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static MessageOrdering ByHeader(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return new Header(name);
    }

    /// <summary>
    /// Gets the key of a message, or null for an unordered message. <paramref name="sender"/> is the boxed sender for reuse as a key, or null.
    /// </summary>
    internal abstract object? KeyOf(MessageContext context, object? sender);

    private sealed class Unordered : MessageOrdering
    {
        internal override object? KeyOf(MessageContext context, object? sender) => null;
    }

    private sealed class Senders : MessageOrdering
    {
        internal override object? KeyOf(MessageContext context, object? sender) => sender ?? context.Sender;
    }

    private sealed class Header(string name) : MessageOrdering
    {
        internal override object? KeyOf(MessageContext context, object? sender) => context.Headers.GetValueOrDefault(name);
    }
}
