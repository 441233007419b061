using Gossip;
using Gossip.Codecs;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip;

/// <summary>Runs handlers inside the application's incoming grain call filters. Orleans takes no part in that, so no other silo's filters can decide.</summary>
internal sealed class CallFilters(IServiceProvider services)
{
    /// <summary>Resolved late, because a filter may inject the node.</summary>
    private readonly Lazy<IIncomingGrainCallFilter[]> _filters = new(() => [.. services.GetServices<IIncomingGrainCallFilter>().Where(IsOfApplication)]);

    public bool Exist => _filters.Value.Length > 0;

    private MessageGateContext Gate => field ??= services.GetRequiredService<MessageGateContext>();

    /// <summary>Orleans' own filters trace and profile grains. Sends and handlers have their own spans and metrics.</summary>
    public static bool IsOfApplication(object filter)
    {
        var type = filter.GetType();
        var wrapsDelegate = type.Name is "IncomingGrainCallFilterWrapper" or "OutgoingGrainCallFilterWrapper";
        var isBuiltIn = TypeOrigin.IsOrleans(type) || type.Assembly == typeof(CallFilters).Assembly;
        return wrapsDelegate || !isBuiltIn;
    }

    public static void Register(IServiceCollection services) =>
        services.AddSingleton<CallFilters>().AddSingleton<OutgoingFilters>().AddSingleton<MessageGateContext>();

    public async ValueTask<object?> RunAsync(FilteredHandler handler, object? message, MessageContext context, CancellationToken cancellationToken)
    {
        FilterRecursionGuard.Enter();
        var call = new IncomingCall(Gate, _filters.Value, new IncomingRequest(Gate, handler, context, cancellationToken) { Message = message });
        await call.Invoke().ConfigureAwait(false);
        return call.GetReply();
    }
}
