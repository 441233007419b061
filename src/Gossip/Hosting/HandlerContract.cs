using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Hosting;

/// <summary>A handler's class with one of its interfaces, such as <c>IMessageHandler&lt;Order&gt;</c>.</summary>
/// <param name="Service">The class, by which the handler is resolved.</param>
/// <param name="Interface">The interface.</param>
/// <param name="ResolveAll">Resolves what is registered for the interface.</param>
internal sealed record HandlerContract(Type Service, Type Interface, Func<IServiceProvider, IEnumerable<object>> ResolveAll)
{
    public static HandlerContract Of<TInterface>(Type service)
        where TInterface : class => new(service, typeof(TInterface), static provider => provider.GetServices<TInterface>());
}
