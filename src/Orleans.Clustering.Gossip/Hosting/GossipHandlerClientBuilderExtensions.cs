using Gossip;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Hosting;

/// <summary>Adds handlers of gossip messages to an Orleans client. They can call grains, and see the sender's <see cref="RequestContext"/>.</summary>
/// <remarks>Messages pass no grain call filter. Authorize them with middleware (<see cref="GossipMessaging.Use"/>).</remarks>
public static class GossipHandlerClientBuilderExtensions
{
    /// <summary>
    /// Adds a class for each <see cref="IMessageHandler{TMessage}"/> and <see cref="IRequestHandler{TRequest, TReply}"/> that it implements. It runs
    /// while the client runs. Each call gets a <typeparamref name="THandler"/> in its own service scope.
    /// </summary>
    /// <param name="builder">The client builder.</param>
    /// <param name="options">The concurrency and ordering, which apply to each type separately. By default, many calls run concurrently, in no order.</param>
    /// <returns>The client builder.</returns>
    /// <exception cref="MessageTypeException">The class implements neither interface.</exception>
    public static IClientBuilder AddGossipHandler<THandler>(this IClientBuilder builder, HandlerOptions? options = null)
        where THandler : class =>
        builder.ConfigureServices(services => services.AddGossipHandler<THandler>(options));

    /// <summary>
    /// Adds a class that implements <see cref="IMessageMiddleware"/>, <see cref="IOutboundMiddleware"/>, or both. It runs for the application's messages,
    /// each time in its own service scope.
    /// </summary>
    /// <param name="builder">The client builder.</param>
    /// <returns>The client builder.</returns>
    /// <exception cref="MessageTypeException">The class implements neither interface.</exception>
    public static IClientBuilder AddGossipMiddleware<TMiddleware>(this IClientBuilder builder)
        where TMiddleware : class =>
        builder.ConfigureServices(static services => services.AddGossipMiddleware<TMiddleware>());
}
