using Gossip;
using Gossip.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Reads this package's own options from the section <c>Gossip</c>. The node's setup reads the other keys, and warns of unknown ones.</summary>
internal static partial class GossipSection
{
    public static void ReadOwnOptions(GossipClusteringOptions options, IServiceProvider services)
    {
        if (services.GetService<IConfiguration>()?.GetSection(GossipOptions.SectionName) is not { } section)
        {
            return;
        }

        GossipConfiguration.Bind(options.GetType(), section, static () => null, reader => GossipProviderBuilder.ReadOwnOptions(reader, options));

        // Validation would refuse the option, but a silo of 0.5 starts with this key.
        if (options.StopWithoutMajorityAfter is not null && services.GetRequiredService<TableMode>().IsBeside)
        {
            options.StopWithoutMajorityAfter = null;
            LogNoMajority(services.GetRequiredService<ILogger<GossipClusteringOptions>>());
        }
    }

    [LoggerMessage(EventId = 51, Level = LogLevel.Warning,
        Message = "Gossip:StopWithoutMajorityAfter has no effect, because another provider keeps the membership table. Remove the key.")]
    private static partial void LogNoMajority(ILogger logger);
}
