using Gossip.Runtime;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Lets a silo that finds the others through Orleans' table wait for the store, before stream providers and startup tasks use it. The wait begins when
/// that table lists the silo, and the silo starts even without the store: a platform may start the missing voters only after this silo.
/// </summary>
internal sealed partial class StoreStart(SiloStore store, SafeLogger<StoreStart> logger) : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>The wait is <c>InitializationTimeout</c> divided by this number, so 30 s by default.</summary>
    private const int Parts = 6;

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(nameof(StoreStart), ServiceLifecycleStage.ApplicationServices - 1, WaitAsync);

    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        if (!store.IsFoundThroughOrleans)
        {
            return;
        }

        try
        {
            await store.WaitUntilReadableAsync(store.InitializationTimeout / Parts, cancellationToken).ConfigureAwait(false);
        }
        catch (GossipClusteringException e)
        {
            LogStartsWithout(e.Message);
        }
    }

    [LoggerMessage(EventId = 70, Level = LogLevel.Warning,
        Message = "This silo is starting while the store is unavailable. "
            + "Gossip reminders, grain storage and leases will work once a majority of the voters is running. {Reason}")]
    private partial void LogStartsWithout(string reason);
}
