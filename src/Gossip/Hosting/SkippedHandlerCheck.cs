using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Hosting;

/// <summary>
/// Fails the start if a handler's interface has a registration that no message would reach, such as a decorator. Handlers are resolved by their class.
/// </summary>
internal sealed class SkippedHandlerCheck(IServiceCollection services, IServiceProvider provider) : IHostedLifecycleService
{
    private const string Remedy = "Move a decorator's work into a class for AddGossipMiddleware. Add another handler with AddGossipHandler. "
        + "Otherwise remove the registration of the interface.";

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        foreach (var contracts in provider.GetServices<HandlerContract>().GroupBy(static contract => contract.Interface))
        {
            List<Type> handlers = [.. contracts.Select(static contract => contract.Service)];
            if (await FindSkippedAsync(contracts.First(), handlers).ConfigureAwait(false) is { } skipped)
            {
                throw new MessageTypeException(
                    $"{skipped} is registered as {contracts.Key}, but would never run, because messages go straight to {handlers[0]}. {Remedy}");
            }
        }
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task<Type?> FindSkippedAsync(HandlerContract contract, List<Type> handlers)
    {
        var definition = contract.Interface.GetGenericTypeDefinition();
        var registered = services.Where(service => !service.IsKeyedService && (service.ServiceType == contract.Interface || service.ServiceType == definition));
        if (registered.All(service => handlers.Exists(handler => handler.IsAssignableFrom(service.ImplementationType))))
        {
            return null; // nothing is created here, because a handler's services may need a message's context
        }

        // Only its result tells a factory that forwards to the handler from one that decorates it.
        var scope = provider.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            try
            {
                var types = contract.ResolveAll(scope.ServiceProvider).Select(static found => found.GetType());
                return types.FirstOrDefault(type => !handlers.Exists(type.IsAssignableTo));
            }
            catch (Exception e)
            {
                throw new MessageTypeException($"A registration of {contract.Interface} may be a decorator, and could not be resolved. {Remedy}", e);
            }
        }
    }
}
