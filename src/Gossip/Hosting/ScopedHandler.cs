using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Hosting;

/// <summary>
/// Registers a message handler that is resolved from dependency injection. It is added when the node is created, before any message can arrive.
/// </summary>
internal sealed class ScopedHandler(Action<GossipMessaging, IServiceScopeFactory> add, object? identity = null)
{
    /// <summary>Detects duplicates: of several registrations with an equal identity, only the first is added.</summary>
    public object Identity => identity ?? this;

    public static ScopedHandler OfMessage<TMessage>(Type service, HandlerOptions? options) =>
        new((messages, scopes) => messages.HandleNamed($"{service}", ScopedCalls.To<TMessage>(service, scopes), options), (typeof(TMessage), service));

    public static ScopedHandler OfRequest<TRequest, TReply>(Type service, HandlerOptions? options, object? identity = null) =>
        new((messages, scopes) => messages.HandleRequest(ScopedCalls.To<TRequest, TReply>(service, scopes), options), identity);

    public void AddTo(GossipMessaging messages, IServiceScopeFactory scopes) => add(messages, scopes);
}
