using Gossip.Hosting;
using Microsoft.Extensions.Configuration;

namespace Gossip.Tool;

/// <summary>Translates an Orleans silo's configuration into gossip options, so that the tool also finds the cluster when it runs in a silo's folder.</summary>
internal static class SiloSettings
{
    public const string SectionName = "Orleans:Clustering";

    /// <summary>The service id of a silo that configures none. That of other nodes is empty.</summary>
    public const string DefaultServiceId = "default";

    /// <summary>The keys of <c>Orleans:Clustering</c> that are not options of a node.</summary>
    public static readonly IReadOnlyList<string> SiloOnlyKeys =
        ["ProviderType", "ConnectionString", "ConnectionName", "ServiceKey", "Leases", .. SiloOptionKeys.All];

    /// <summary>Gets the section of the clustering provider. Returns null if the application is no silo, or uses another provider.</summary>
    public static IConfigurationSection? FindSection(IConfiguration application) =>
        application.GetSection("Orleans").Exists() && application[$"{SectionName}:ProviderType"] is null or "Gossip" or "Default"
            ? application.GetSection(SectionName)
            : null;

    /// <summary>
    /// Gets the silo's settings, with their keys moved to the section <c>Gossip</c>. Returns nothing if the silo uses another clustering provider.
    /// </summary>
    public static IEnumerable<KeyValuePair<string, string?>> Read(IConfiguration application)
    {
        var gossipSection = application.GetSection(GossipOptions.SectionName);
        if (FindSection(application) is not { } clustering)
        {
            return [];
        }

        var settings = clustering.AsEnumerable(makePathsRelative: true)
            .Where(static setting => !SiloOnlyKeys.Contains(setting.Key, StringComparer.OrdinalIgnoreCase)).ToDictionary(StringComparer.OrdinalIgnoreCase);
        Add(nameof(GossipOptions.ClusterName), application["Orleans:ClusterId"]);
        Add(nameof(GossipOptions.ServiceId), application["Orleans:ServiceId"] ?? DefaultServiceId);
        Add(nameof(GossipOptions.Seeds), clustering["ConnectionString"]);
        Add(nameof(GossipOptions.Seeds), application.GetConnectionString(clustering["ConnectionName"] ?? clustering["ServiceKey"] ?? ""));
        return settings.Where(static setting => setting.Value is not null)
            .Select(setting => KeyValuePair.Create($"{gossipSection.Path}:{setting.Key}", setting.Value));

        void Add(string option, string? value)
        {
            if (!string.IsNullOrWhiteSpace(value) && !gossipSection.GetSection(option).Exists())
            {
                settings.TryAdd(option, value);
            }
        }
    }
}
