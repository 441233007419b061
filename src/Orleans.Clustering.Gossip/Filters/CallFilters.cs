using Gossip;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip;

/// <summary>Runs handlers inside the application's incoming grain call filters. Orleans takes no part in that, so no other silo's filters can decide.</summary>
internal sealed class CallFilters(IServiceProvider services)
{
    /// <summary>The private class in which Orleans wraps a filter that is a delegate.</summary>
    private const string DelegateWrapper = "IncomingGrainCallFilterWrapper";

    /// <summary>Resolved late, because a filter may inject the node.</summary>
    private readonly Lazy<IIncomingGrainCallFilter[]> _filters = new(() => [.. services.GetServices<IIncomingGrainCallFilter>().Where(IsOfApplication)]);

    public bool Exist => _filters.Value.Length > 0;

    private GateContext Gate => field ??= services.GetRequiredService<GateContext>();

    public static void Register(IServiceCollection services) =>
        services.AddSingleton<CallFilters>().AddSingleton<OutgoingFilters>().AddSingleton<GateContext>();

    public async ValueTask<object?> RunAsync(FilteredHandler handler, object? message, MessageContext context, CancellationToken cancellationToken)
    {
        FilterDepth.Enter();
        var call = new GateCall(Gate, _filters.Value, new IncomingRequest(Gate, handler, context, cancellationToken) { Message = message });
        await call.Invoke().ConfigureAwait(false);
        return call.GetReply();
    }

    /// <summary>Orleans' own filters trace and profile grains. A handler has its own span and metrics.</summary>
    private static bool IsOfApplication(IIncomingGrainCallFilter filter) =>
        filter.GetType().Name == DelegateWrapper || !TypeOrigin.IsOrleansOrOurs(filter.GetType());
}
