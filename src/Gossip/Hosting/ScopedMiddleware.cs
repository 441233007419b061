using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Hosting;

/// <summary>A middleware that is resolved from a new service scope for each of the application's messages. Those of libraries pass it by.</summary>
internal sealed record ScopedMiddleware(Type Service)
{
    public void AddTo(GossipMessaging messages, IServiceScopeFactory scopes)
    {
        if (Service.IsAssignableTo(typeof(IMessageMiddleware)))
        {
            messages.Use((context, next, token) => context.IsForApplication ? RunAsync(scopes, context, next, token) : next(context, token));
        }

        if (Service.IsAssignableTo(typeof(IOutboundMiddleware)))
        {
            messages.UseOutbound((message, next, token) =>
                MessageTypeNumber.IsForApplication(message.Type, message.Topic) ? RunAsync(scopes, message, next, token) : next(message, token));
        }
    }

    private async ValueTask<MessagePayload> RunAsync(IServiceScopeFactory scopes, MessageContext context, MessageNext next, CancellationToken token)
    {
        var scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var middleware = (IMessageMiddleware)scope.ServiceProvider.GetRequiredService(Service);
            return await middleware.InvokeAsync(context, next, token).ConfigureAwait(false);
        }
    }

    private async ValueTask<OutboundResult> RunAsync(IServiceScopeFactory scopes, OutboundMessage message, OutboundNext next, CancellationToken token)
    {
        var scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var middleware = (IOutboundMiddleware)scope.ServiceProvider.GetRequiredService(Service);
            return await middleware.InvokeAsync(message, next, token).ConfigureAwait(false);
        }
    }
}
