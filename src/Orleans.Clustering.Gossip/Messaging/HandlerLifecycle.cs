using Gossip;
using Gossip.Runtime;
using Gossip.Silos;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Opens the application's handlers when the silo or client has become active, and closes them before it stops being so.</summary>
internal sealed partial class HandlerLifecycle(
    GossipNode node, OrleansMessageHost handlers, IOptions<GossipClusteringOptions> options, SafeLogger<HandlerLifecycle> logger)
    : ILifecycleParticipant<ISiloLifecycle>, ILifecycleParticipant<IClusterClientLifecycle>
{
    public void Participate(ISiloLifecycle lifecycle)
    {
        Subscribe(lifecycle);
        lifecycle.Subscribe(nameof(HandlerLifecycle), ServiceLifecycleStage.Last, AnnounceStartAsync);
    }

    public void Participate(IClusterClientLifecycle lifecycle) => Subscribe(lifecycle);

    private void Subscribe(ILifecycleObservable lifecycle)
    {
        if (!options.Value.Client)
        {
            lifecycle.Subscribe(nameof(HandlerLifecycle), ServiceLifecycleStage.BecomeActive - 1, node.Messages.HostLink.BeginServingAsync);
        }

        lifecycle.Subscribe(nameof(HandlerLifecycle), ServiceLifecycleStage.Active, OpenAsync, CloseAsync);
        lifecycle.Subscribe(nameof(HandlerLifecycle), ServiceLifecycleStage.Last, node.Messages.HostLink.FindActiveSilosAsync);

        // A failed start never reaches the Active stage. Messages that wait for the handlers to open would then delay the node's stop.
        lifecycle.Subscribe(nameof(HandlerLifecycle), ServiceLifecycleStage.RuntimeInitialize, static _ => Task.CompletedTask, token =>
        {
            _ = handlers.CloseAsync();
            return Task.CompletedTask;
        });
    }

    private Task OpenAsync(CancellationToken cancellationToken)
    {
        handlers.Open(node);
        return AnnounceAsync(() => node.UpdateAsync(Open, cancellationToken));

        void Open(NodeUpdate update)
        {
            update.Delete(SiloMetadata.PausedKey);
            if (handlers.HasFilters)
            {
                update.Set(SiloMetadata.FiltersKey, true);
            }
        }
    }

    private Task AnnounceStartAsync(CancellationToken cancellationToken) => options.Value.Metadata.ContainsKey(SiloMetadata.StartingKey)
        ? AnnounceAsync(() => node.UpdateAsync(static update => update.Delete(SiloMetadata.StartingKey), cancellationToken))
        : Task.CompletedTask;

    private async Task CloseAsync(CancellationToken cancellationToken)
    {
        await AnnounceAsync(() => node.SetMetadataAsync(SiloMetadata.PausedKey, SiloMetadata.Stopping, cancellationToken)).ConfigureAwait(false);
        await AnnounceAsync(() => node.Messages.HostLink.EndServingAsync(cancellationToken)).ConfigureAwait(false);

        // Half the time, because a handler may wait for its token, and the node waits again before it cancels that.
        await handlers.CloseAsync().WaitAsync(options.Value.StopTimeout / 2, node.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task AnnounceAsync(Func<Task> announce)
    {
        try
        {
            await (options.Value.Client ? Task.CompletedTask : announce()).ConfigureAwait(false);
        }
        catch (Exception e) when (e is GossipException or OperationCanceledException)
        {
            LogUnannounced(e);
        }
    }

    [LoggerMessage(EventId = 31, Level = LogLevel.Debug, Message = "Could not notify the other members whether this silo is handling messages.")]
    private partial void LogUnannounced(Exception error);
}
