using Gossip.Messaging;

namespace Gossip;

/// <summary>A message handler that is created by dependency injection. Register it with <c>AddGossipHandler</c> or <c>AddGossipSubscriber</c>.</summary>
/// <typeparam name="TMessage">The type of the messages.</typeparam>
public interface IMessageHandler<in TMessage>
{
    /// <summary>Handles a message. An exception is reported to the sender as <see cref="SendOutcome.Failed"/>.</summary>
    /// <param name="message">The message.</param>
    /// <param name="context">The sender, headers and other properties of the message.</param>
    /// <param name="cancellationToken">Fires when the node stops.</param>
    /// <returns>A task that completes when the message is handled.</returns>
    ValueTask HandleAsync(TMessage message, MessageContext context, CancellationToken cancellationToken);

    internal static void Accept(IHandlerVisitor visitor) => visitor.VisitMessage<TMessage>();
}

/// <summary>A request handler for dependency injection. Register it with <c>AddGossipHandler</c> or <c>AddGossipRequestSubscriber</c>.</summary>
/// <typeparam name="TRequest">The type of the requests.</typeparam>
/// <typeparam name="TReply">The type of the replies.</typeparam>
public interface IRequestHandler<in TRequest, TReply>
{
    /// <summary>Returns the reply to a request. An exception is reported to the sender as <see cref="RemoteHandlerException"/>.</summary>
    /// <param name="request">The request.</param>
    /// <param name="context">The sender, headers and other properties of the request.</param>
    /// <param name="cancellationToken">Fires when the request is cancelled or times out, or when the node stops.</param>
    /// <returns>The reply.</returns>
    ValueTask<TReply> HandleAsync(TRequest request, MessageContext context, CancellationToken cancellationToken);

    internal static void Accept(IHandlerVisitor visitor) => visitor.VisitRequest<TRequest, TReply>();
}
