using System.Diagnostics.CodeAnalysis;
using Gossip;
using Gossip.Hosting;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers services as message handlers.</summary>
public static class GossipHandlerServiceCollectionExtensions
{
    /// <summary>
    /// Registers a service as the handler of a message type, through <see cref="IGossipMessaging.Handle{T}"/>. Each message is handled in its own service
    /// scope. The service is scoped, unless it is already registered with another lifetime.
    /// </summary>
    /// <typeparam name="TMessage">The message type. It must be registered with <see cref="GossipOptions.MessageTypes"/> before the node is created.</typeparam>
    /// <typeparam name="THandler">The service.</typeparam>
    /// <param name="services">The service collection.</param>
    /// <param name="options">The handler's concurrency and ordering. By default, it handles many messages concurrently, in no particular order.</param>
    /// <returns>The service collection.</returns>
    /// <remarks>If the message type is not registered or already has a handler, creating the node throws a <see cref="MessageTypeException"/>.</remarks>
    public static IServiceCollection AddGossipHandler<
        TMessage,
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
            this IServiceCollection services, HandlerOptions? options = null)
        where THandler : class, IMessageHandler<TMessage>
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddScoped<THandler>();
        return services.AddSingleton(new ScopedHandler((messages, scopes) => messages.Handle<TMessage>(
            async (message, context, cancellationToken) =>
            {
                var scope = scopes.CreateAsyncScope();
                await using (scope.ConfigureAwait(false))
                {
                    await scope.ServiceProvider.GetRequiredService<THandler>().HandleAsync(message, context, cancellationToken).ConfigureAwait(false);
                }
            },
            options)));
    }

    /// <summary>
    /// Registers a service as the handler of a request type. Each request is handled in its own service scope. The service is scoped, unless it is already
    /// registered with another lifetime.
    /// </summary>
    /// <typeparam name="TRequest">
    /// The type of the request. It must be registered with <see cref="GossipOptions.MessageTypes"/> before the node is created.
    /// </typeparam>
    /// <typeparam name="TReply">The type of the reply. It must be registered, too, or be <see cref="MessageReply"/>.</typeparam>
    /// <typeparam name="THandler">The service.</typeparam>
    /// <param name="services">The service collection.</param>
    /// <param name="options">The handler's concurrency and ordering. By default, it handles many requests concurrently, in no particular order.</param>
    /// <returns>The service collection.</returns>
    /// <remarks>If the request type is not registered or already has a handler, creating the node throws a <see cref="MessageTypeException"/>.</remarks>
    public static IServiceCollection AddGossipRequestHandler<
        TRequest,
        TReply,
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
            this IServiceCollection services, HandlerOptions? options = null)
        where THandler : class, IRequestHandler<TRequest, TReply>
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddScoped<THandler>();
        return services.AddSingleton(new ScopedHandler((messages, scopes) => messages.HandleRequest<TRequest, TReply>(
            async (request, context, cancellationToken) =>
            {
                var scope = scopes.CreateAsyncScope();
                await using (scope.ConfigureAwait(false))
                {
                    return await scope.ServiceProvider.GetRequiredService<THandler>().HandleAsync(request, context, cancellationToken).ConfigureAwait(false);
                }
            },
            options)));
    }
}
