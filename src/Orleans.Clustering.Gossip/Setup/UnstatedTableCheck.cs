using Gossip;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Refuses a silo that has a provider, and gets gossip only from <c>UseGossipTagsAsSiloMetadata</c>, with seeds or a founding of its own. Version 0.12 then
/// kept our table if the cluster ran on it. Using the provider would split such a cluster in a rollout.
/// </summary>
internal sealed class UnstatedTableCheck(ProviderChoice choice, TableMode mode, IOptions<GossipClusteringOptions> options) : IConfigurationValidator
{
    public void ValidateConfiguration()
    {
        if (mode.IsBeside && !choice.IsAddedBeside && MayHaveRunOnOurTable(options.Value))
        {
            throw new OrleansConfigurationException(
                "This silo has a clustering provider and gossip seeds, and does not say which of them keeps the membership table. If its log had event 60 "
                + "on version 0.12, replace the provider with UseGossipClustering(). Otherwise call AddGossip().");
        }
    }

    private static bool MayHaveRunOnOurTable(GossipClusteringOptions options)
    {
        var hasOwnSeeds = !options.SeedProviders.OfType<SiloSeeds>().Any();
        return options.Table is { } table
            ? hasOwnSeeds || table.Founding is not (TableFounding.Default or TableFounding.Seeds)
            : options.Seeds.Count > 0;
    }
}
