using Gossip;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Clustering.Gossip;
using Orleans.Streams;

namespace Orleans.Streaming.Gossip;

/// <summary>Removes the pulling agents of 0.14 from the stored subscriptions. A stream without explicit subscribers then has no row.</summary>
internal sealed class PullingAgentCleanup(string provider, GossipGrainStorage storage, IStreamPubSub pubSub, IServiceProvider services)
{
    /// <summary>Few enough to leave the store to the application.</summary>
    private const int AtATime = 32;

    private readonly GossipNode _node = services.GetRequiredService<GossipNode>();
    private readonly IClusterMembershipService _membership = services.GetRequiredService<IClusterMembershipService>();
    private readonly OrleansInternals _orleans = services.GetRequiredService<OrleansInternals>();
    private bool _mayHaveRows = true;

    /// <summary>Goes through the rows once, and again after each silo of 0.14 has gone.</summary>
    public async Task CleanAsync(CancellationToken cancellationToken)
    {
        var hasOldSilo = StreamReaderMetadata.HasOldSilo(_node.View);
        _mayHaveRows |= hasOldSilo;
        if (hasOldSilo || !_mayHaveRows)
        {
            return;
        }

        var hasLivingAgent = false;
        var options = new ParallelOptions { MaxDegreeOfParallelism = AtATime, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(_orleans.ListProducersAsync(storage, provider, cancellationToken), options, async (row, token) =>
        {
            if (MayBeRunning(row.Producer))
            {
                hasLivingAgent = true;
                return;
            }

            await pubSub.UnregisterProducer(row.Stream, row.Producer, token).ConfigureAwait(false);
        }).ConfigureAwait(false);
        _mayHaveRows = hasLivingAgent;
    }

    /// <summary>A running agent learns of new subscribers through its row.</summary>
    private bool MayBeRunning(GrainId agent) => SystemTargetGrainId.TryParse(agent, out var target)
        && _membership.CurrentSnapshot.GetSiloStatus(target.GetSiloAddress()) is not (SiloStatus.None or SiloStatus.Dead);
}
