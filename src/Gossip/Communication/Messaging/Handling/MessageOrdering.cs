namespace Gossip;

/// <summary>
/// Assigns an ordering key to each message of a handler. Messages with equal keys are handled one at a time. Messages with different keys are handled
/// concurrently.
/// </summary>
/// <remarks>
/// Reliable messages with equal keys from one sender are handled in the order in which they were sent, even if some needed a retry. However, later messages can
/// overtake a message that is above 4 MiB, or that an asynchronous outbound middleware delays. A message that timed out or was cancelled at its sender does not
/// hold back later messages.
/// </remarks>
public abstract class MessageOrdering
{
    private MessageOrdering()
    {
    }

    /// <summary>Handles all messages concurrently, in no order.</summary>
    public static MessageOrdering None { get; } = new Unordered();

    /// <summary>Handles the messages of each sender one after the other. A restarted node counts as another sender.</summary>
    public static MessageOrdering BySender { get; } = new SenderOrdering();

    /// <summary>
    /// Handles messages that have the same value in a header one after the other, regardless of their sender. Messages without the header are not ordered.
    /// </summary>
    /// <param name="name">The key of the header, which is case-sensitive.</param>
    /// <returns>The ordering.</returns>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static MessageOrdering ByHeader(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return new HeaderOrdering(name);
    }

    /// <summary>
    /// Gets the key of a message, or null for an unordered message. <paramref name="boxedSender"/> is optional: an already boxed copy of the sender, which
    /// saves an allocation.
    /// </summary>
    internal abstract object? KeyOf(MessageContext context, object? boxedSender);

    private sealed class Unordered : MessageOrdering
    {
        internal override object? KeyOf(MessageContext context, object? boxedSender) => null;
    }

    private sealed class SenderOrdering : MessageOrdering
    {
        internal override object? KeyOf(MessageContext context, object? boxedSender) => boxedSender ?? context.Sender;
    }

    private sealed class HeaderOrdering(string name) : MessageOrdering
    {
        internal override object? KeyOf(MessageContext context, object? boxedSender) => context.Headers.GetValueOrDefault(name);
    }
}
