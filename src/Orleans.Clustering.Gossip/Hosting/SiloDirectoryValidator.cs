using Gossip.Node;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Keeps a silo from starting if it could hold a provider's data only in memory.</summary>
/// <param name="clustering">The silo's options.</param>
/// <param name="data">Names the data in the error.</param>
internal abstract class SiloDirectoryValidator(IOptions<GossipClusteringOptions> clustering, string data) : IConfigurationValidator
{
    public void ValidateConfiguration()
    {
        if (VolatileStorageRule.Validate(clustering.Value, data) is { } problem)
        {
            throw new OrleansConfigurationException(problem);
        }
    }

    internal sealed class OfReminders(IOptions<GossipClusteringOptions> clustering) : SiloDirectoryValidator(clustering, "all reminders");

    internal sealed class OfGrainStorage(IOptions<GossipClusteringOptions> clustering) : SiloDirectoryValidator(
        clustering, "grain state and stream subscriptions");
}
