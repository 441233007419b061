using System.ComponentModel;

namespace Gossip;

/// <summary>
/// A framework in which the application's handlers run, such as an Orleans silo. A node from dependency injection uses the one that is registered there.
/// Applications use middleware instead. Inline handlers, streams and the messages of libraries (numbers below 127) do not pass the host.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IMessageHost
{
    /// <summary>The metadata key that a host sets while it runs no handlers. Senders then prefer the other members.</summary>
    /// <remarks>The value <c>stopping</c> says that the node is about to stop.</remarks>
    const string PausedKey = Runtime.SiloRules.PausedKey;

    /// <summary>The timeout of the messages, requests and publications whose options set none. Null for the library's 5 s. Read once.</summary>
    TimeSpan? DefaultTimeout => null;

    /// <summary>Gets a header with the caller's ambient context, for a message that is being sent. Null if there is none.</summary>
    KeyValuePair<string, string>? CaptureContext();

    /// <summary>Runs a handler as soon as the host can serve it.</summary>
    /// <param name="context">The message.</param>
    /// <param name="handler">The handler.</param>
    /// <param name="cancellationToken">The handler's token.</param>
    /// <returns>The handler's result. Null if the host is stopping and did not call the handler: the sender gets <see cref="SendOutcome.Refused"/>.</returns>
    ValueTask<MessagePayload?> RunAsync(MessageContext context, MessageNext handler, CancellationToken cancellationToken);
}
