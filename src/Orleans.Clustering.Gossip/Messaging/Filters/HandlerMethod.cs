using System.Reflection;
using Gossip;
using Gossip.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip;

/// <summary>Finds the method of a handler, whose attributes filters read.</summary>
internal static class HandlerMethod
{
    public static MethodInfo Of(FilteredHandler handler) =>
        handler.Method ??= handler.Function.Target is ScopedHandlerInvoker calls ? HandleAsyncOf(ClassOf(calls), calls.Contract) : handler.Function.Method;

    private static Type ClassOf(ScopedHandlerInvoker calls)
    {
        if (!calls.Service.IsAbstract)
        {
            return calls.Service;
        }

        // Only the container knows the class behind an interface.
        var scope = calls.Scopes.CreateAsyncScope();
        try
        {
            return scope.ServiceProvider.GetRequiredService(calls.Service).GetType();
        }
        finally
        {
            scope.DisposeAsync().AsTask().Ignore();
        }
    }

    /// <summary>A subscriber's class may implement the interface for a base of the message's type.</summary>
    private static MethodInfo HandleAsyncOf(Type handler, Type contract)
    {
        var interfaces = handler.GetInterfaces();
        var implemented = interfaces.Contains(contract) ? contract : interfaces.First(contract.IsAssignableFrom);
        return handler.GetInterfaceMap(implemented).TargetMethods.Single();
    }
}
