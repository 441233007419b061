using Gossip.Node;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Keeps a silo from starting if it could hold a provider's data only in memory.</summary>
/// <param name="clustering">The silo's options.</param>
/// <param name="data">Names the data in the error.</param>
internal abstract class SiloDirectoryDemand(IOptions<GossipClusteringOptions> clustering, string data) : IConfigurationValidator
{
    public void ValidateConfiguration()
    {
        if (LossRule.FindObstacle(clustering.Value, data) is { } obstacle)
        {
            throw new OrleansConfigurationException(obstacle);
        }
    }

    internal sealed class OfReminders(IOptions<GossipClusteringOptions> clustering) : SiloDirectoryDemand(clustering, "all reminders");

    internal sealed class OfGrainStorage(IOptions<GossipClusteringOptions> clustering) : SiloDirectoryDemand(
        clustering, "grain state and stream subscriptions");
}
