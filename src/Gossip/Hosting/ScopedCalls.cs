using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Hosting;

/// <summary>Calls a handler from a new service scope for each message.</summary>
internal static class ScopedCalls
{
    public static Func<TMessage, MessageContext, CancellationToken, ValueTask> To<TMessage>(Type service, IServiceScopeFactory scopes) =>
        async (message, context, cancellationToken) =>
        {
            var scope = scopes.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                var handler = (IMessageHandler<TMessage>)scope.ServiceProvider.GetRequiredService(service);
                await handler.HandleAsync(message, context, cancellationToken).ConfigureAwait(false);
            }
        };

    public static Func<TRequest, MessageContext, CancellationToken, ValueTask<TReply>> To<TRequest, TReply>(Type service, IServiceScopeFactory scopes) =>
        async (request, context, cancellationToken) =>
        {
            var scope = scopes.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                var handler = (IRequestHandler<TRequest, TReply>)scope.ServiceProvider.GetRequiredService(service);
                return await handler.HandleAsync(request, context, cancellationToken).ConfigureAwait(false);
            }
        };
}
