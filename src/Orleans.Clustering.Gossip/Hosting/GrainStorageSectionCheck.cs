using Gossip.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Logs unknown keys in a section <c>Orleans:GrainStorage:NAME</c>. They have no effect, because this storage provider has no options.</summary>
internal sealed class GrainStorageSectionCheck(IConfigurationSection section, Func<ILoggerFactory?> getLoggerFactory) : IConfigurationValidator
{
    public void ValidateConfiguration() =>
        GossipConfiguration.Bind(typeof(GossipGrainStorage), section, getLoggerFactory, static reader =>
        {
            reader.MarkKnown(GossipProviderBuilder.ProviderType);
            reader.MarkKnown(GossipProviderBuilder.ServiceKey);
        });
}
