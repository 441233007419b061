using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Refuses the exchanges of Orleans' repartitioner while a silo is cordoned, because it has no switch. It would keep sending grains towards that silo, and
/// those would move back and forth among the others, which fails some of their calls.
/// </summary>
internal sealed class RepartitionerPause(IServiceProvider services)
{
    /// <summary>Passes a call on, unless it begins an exchange. If Orleans renames the method, the <see cref="SiloPlacer"/> still keeps the cordon.</summary>
    public Task InvokeAsync(IIncomingGrainCallContext call)
    {
        var isExchange = call.MethodName == "AcceptExchangeRequest" && call.TargetId.IsSystemTarget();
        return isExchange && services.GetRequiredService<GossipSilos>().Cordoned.Count > 0
            ? Task.FromException(new OrleansException("The repartitioner is paused while a silo is cordoned. It resumes when the cordon is lifted."))
            : call.Invoke();
    }
}
