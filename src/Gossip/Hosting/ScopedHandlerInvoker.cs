using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Hosting;

/// <summary>Calls a handler from a new service scope for each message. As the target of a function, it tells a host's filters whose method will run.</summary>
/// <param name="Service">The handler's class, by which it is resolved.</param>
/// <param name="Contract">The interface through which it is called.</param>
/// <param name="Scopes">The factory of the scopes.</param>
internal sealed record ScopedHandlerInvoker(Type Service, Type Contract, IServiceScopeFactory Scopes)
{
    public static Func<TMessage, MessageContext, CancellationToken, ValueTask> To<TMessage>(Type service, IServiceScopeFactory scopes) =>
        new ScopedHandlerInvoker(service, typeof(IMessageHandler<TMessage>), scopes).HandleAsync;

    public static Func<TRequest, MessageContext, CancellationToken, ValueTask<TReply>> To<TRequest, TReply>(Type service, IServiceScopeFactory scopes) =>
        new ScopedHandlerInvoker(service, typeof(IRequestHandler<TRequest, TReply>), scopes).AnswerAsync<TRequest, TReply>;

    private async ValueTask HandleAsync<TMessage>(TMessage message, MessageContext context, CancellationToken cancellationToken)
    {
        var scope = Scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var handler = (IMessageHandler<TMessage>)scope.ServiceProvider.GetRequiredService(Service);
            await handler.HandleAsync(message, context, cancellationToken).ConfigureAwait(false);
        }
    }

    private async ValueTask<TReply> AnswerAsync<TRequest, TReply>(TRequest request, MessageContext context, CancellationToken cancellationToken)
    {
        var scope = Scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            var handler = (IRequestHandler<TRequest, TReply>)scope.ServiceProvider.GetRequiredService(Service);
            return await handler.HandleAsync(request, context, cancellationToken).ConfigureAwait(false);
        }
    }
}
