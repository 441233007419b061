using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Hosting;

/// <summary>
/// Registers a message handler that is resolved from dependency injection. It is added when the node is created, before any message can arrive.
/// </summary>
internal sealed class ScopedHandler(HandlerContract contract, Action<GossipMessaging, IServiceScopeFactory> add)
{
    public HandlerContract Contract => contract;

    public static ScopedHandler OfMessage<TMessage>(Type service, HandlerOptions? options) => new(
        HandlerContract.Of<IMessageHandler<TMessage>>(service),
        (messages, scopes) => messages.HandleNamed($"{service}", ScopedHandlerInvoker.To<TMessage>(service, scopes), options));

    public static ScopedHandler OfRequest<TRequest, TReply>(Type service, HandlerOptions? options) => new(
        HandlerContract.Of<IRequestHandler<TRequest, TReply>>(service),
        (messages, scopes) => messages.HandleRequest(ScopedHandlerInvoker.To<TRequest, TReply>(service, scopes), options));

    public void AddTo(GossipMessaging messages, IServiceScopeFactory scopes) => add(messages, scopes);
}
