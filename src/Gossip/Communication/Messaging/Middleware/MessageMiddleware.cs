namespace Gossip;

/// <summary>Calls the next middleware, or the handler if there is no more middleware.</summary>
/// <param name="context">The message or request.</param>
/// <param name="cancellationToken">Cancelled when the node stops, when the sender of a request stops waiting, or when a stream is aborted.</param>
/// <returns>The reply to a request; empty for a message.</returns>
public delegate ValueTask<MessagePayload> MessageNext(MessageContext context, CancellationToken cancellationToken);

/// <summary>
/// Runs before the handler of each received message, request, publication or stream. It can inspect the message, refuse it with an exception, change
/// the reply, or skip <paramref name="next"/>. An exception is reported to the sender as if the handler had thrown it.
/// </summary>
/// <param name="context">The message or request.</param>
/// <param name="next">The next middleware, or the handler.</param>
/// <param name="cancellationToken">Cancelled when the node stops, when the sender of a request stops waiting, or when a stream is aborted.</param>
/// <returns>The reply to a request. For anything other than a request, the result is ignored.</returns>
public delegate ValueTask<MessagePayload> MessageMiddleware(MessageContext context, MessageNext next, CancellationToken cancellationToken);
