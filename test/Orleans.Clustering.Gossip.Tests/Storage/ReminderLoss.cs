using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip.Tests;

internal static class ReminderLoss
{
    /// <summary>Lets the silo start without a data directory.</summary>
    public static ISiloBuilder AcceptLoss(this ISiloBuilder silo) =>
        silo.ConfigureServices(static services => services.PostConfigure<GossipClusteringOptions>(static options => options.Table?.AcceptLoss = true));
}
