using Gossip;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Keeps a silo from starting if it could hold data only in memory, unless <see cref="TableOptions.AcceptLoss"/> is set.</summary>
/// <param name="clustering">The silo's options.</param>
/// <param name="data">Names the data in the error.</param>
/// <param name="appliesOnLoopback">Whether even a silo on loopback needs a directory.</param>
internal abstract class DirectoryDemand(IOptions<GossipClusteringOptions> clustering, string data, bool appliesOnLoopback) : IConfigurationValidator
{
    public void ValidateConfiguration()
    {
        var options = clustering.Value;
        if (options.Table is { Votes: true, DataDirectory: null, AcceptLoss: false } && (appliesOnLoopback || options.IsBeyondLoopback()))
        {
            throw new OrleansConfigurationException(
                $"This silo has no data directory, so {data} could be lost when all silos stop. Set Gossip:Table:DataDirectory. "
                + "If other silos have directories, set Gossip:Table:Votes to false instead. If the data may be lost, set Gossip:Table:AcceptLoss to true.");
        }
    }

    internal sealed class OfReminders(IOptions<GossipClusteringOptions> clustering) : DirectoryDemand(clustering, "all reminders", appliesOnLoopback: true);

    internal sealed class OfGrainStorage(IOptions<GossipClusteringOptions> clustering)
        : DirectoryDemand(clustering, "grain state and stream subscriptions", appliesOnLoopback: false);
}
