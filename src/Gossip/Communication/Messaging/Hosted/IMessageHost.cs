using System.Diagnostics;

namespace Gossip;

/// <summary>
/// A framework in which the application's handlers run, such as an Orleans silo. A node from dependency injection uses the one that is registered there.
/// Applications use middleware instead. The messages and streams of libraries (numbers below 127) do not pass the host.
/// </summary>
internal interface IMessageHost
{
    /// <summary>The metadata key that a host sets while it runs no handlers. Senders then prefer the other members.</summary>
    /// <remarks>The value <c>stopping</c> says that the node is about to stop.</remarks>
    const string PausedKey = Silos.SiloMetadata.PausedKey;

    /// <summary>The key of the header for the caller's context. Its value can have 128 KiB, apart from the limits of the other headers.</summary>
    const string ContextKey = Messaging.ContextHeader.Key;

    /// <summary>The source of the host's own spans. Its listeners get the spans of handlers while the source <c>Gossip</c> has none. Read once.</summary>
    ActivitySource? TraceSource => null;

    /// <summary>The timeout of the messages, requests and publications whose options set none. Null for the library's 5 s. Read once.</summary>
    TimeSpan? DefaultTimeout => null;

    /// <summary>Whether each handler must run through <see cref="RunFilteredAsync"/>, also an inline handler, an inbox and that of a stream.</summary>
    bool HasFilters => false;

    /// <summary>Whether each send must run through <see cref="SendFilteredAsync"/>.</summary>
    bool HasOutgoingFilters => false;

    /// <summary>Whether a send that begins on this thread must call <see cref="EnterSender"/>, unless it passes the outgoing filters.</summary>
    bool NamesSender => false;

    /// <summary>Remembers who runs on this thread, for <see cref="CaptureContext"/>. Call it in an async method, whose end undoes it.</summary>
    void EnterSender()
    {
    }

    /// <summary>Runs a send inside the host's outgoing filters, and returns its result, which they may have replaced. Throws if they refuse it.</summary>
    /// <param name="send">The send.</param>
    ValueTask<object?> SendFilteredAsync(FilteredSend send) => send.SendAsync();

    /// <summary>Runs a handler inside the host's filters, as soon as they can run. Throws if they refuse the message.</summary>
    /// <param name="handler">The handler.</param>
    /// <param name="message">The value, or the context for a handler without a type.</param>
    /// <param name="context">The message or stream.</param>
    /// <param name="cancellationToken">The handler's token.</param>
    /// <returns>The reply to a request, which a filter may have replaced.</returns>
    ValueTask<object?> RunFilteredAsync(FilteredHandler handler, object? message, MessageContext context, CancellationToken cancellationToken) =>
        handler.InvokeAsync(message, context, cancellationToken);

    /// <summary>Gets a header with the caller's ambient context, for a message that is being sent. Null if there is none.</summary>
    KeyValuePair<string, string>? CaptureContext();

    /// <summary>Makes the sender's context the ambient one for the middleware. Called before <see cref="RunAsync"/>, if the node has middleware.</summary>
    /// <param name="context">The message.</param>
    void EnterMiddleware(MessageContext context)
    {
    }

    /// <summary>Runs a handler as soon as the host can serve it.</summary>
    /// <param name="context">The message.</param>
    /// <param name="handler">The handler.</param>
    /// <param name="cancellationToken">The handler's token.</param>
    /// <returns>The handler's result. Null if the host is stopping and did not call the handler: the sender gets <see cref="SendOutcome.Refused"/>.</returns>
    ValueTask<MessagePayload?> RunAsync(MessageContext context, MessageNext handler, CancellationToken cancellationToken);
}
