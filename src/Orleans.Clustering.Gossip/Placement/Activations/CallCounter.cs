using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>Tells each <see cref="LocalGrain"/> about its calls and timer ticks. A filter is the only public way to see whether a grain is busy.</summary>
internal sealed class CallCounter(LocalGrains grains, RepartitionerPause pause, IOptions<SiloMessagingOptions> messaging) : IIncomingGrainCallFilter
{
    /// <summary>Also runs the <see cref="RepartitionerPause"/>, because a separate filter would slow down every grain call.</summary>
    public Task Invoke(IIncomingGrainCallContext context) =>
        grains.Find(context.TargetContext) is { } grain ? CountAsync(grain, context) : pause.InvokeAsync(context);

    private async Task CountAsync(LocalGrain grain, IIncomingGrainCallContext call)
    {
        grain.OnCallStarted();
        try
        {
            await call.Invoke().ConfigureAwait(true); // the call must end in a turn of the grain
        }
        finally
        {
            if (call.Request.GetInterfaceType() == typeof(IAsyncEnumerableGrainExtension))
            {
                grain.Enumerations ??= new OpenEnumerations(messaging.Value.ResponseTimeout, TimeProvider.System);
                grain.Enumerations.Record(call);
            }

            grain.OnCallEnded();
        }
    }
}
