using Gossip.Hosting;
using Gossip.Primitives;
using Microsoft.Extensions.Configuration;

namespace Gossip.Tool;

/// <summary>Translates an Orleans silo's configuration into gossip options, so that the tool also finds the cluster when it runs in a silo's folder.</summary>
internal static class SiloSettings
{
    public const string SectionName = "Orleans:Clustering";

    /// <summary>The service id of a silo that configures none. That of other nodes is empty.</summary>
    public const string DefaultServiceId = "default";

    private const string ProviderKey = $"{SectionName}:ProviderType";

    /// <summary>The keys of <c>Orleans:Clustering</c> that are not options of a node.</summary>
    public static readonly IReadOnlyList<string> SiloOnlyKeys =
        ["ProviderType", "ConnectionString", "ConnectionName", "ServiceKey", "Leases", .. SiloOptionKeys.All];

    public static bool IsOfOrleans(IConfiguration application) => application.GetSection("Orleans").Exists();

    public static bool NamesGossip(IConfiguration application) => application[ProviderKey] == "Gossip";

    public static bool NamesOtherProvider(IConfiguration application) => application[ProviderKey] is not (null or "Gossip" or "Default");

    public static bool HasAddresses(IConfiguration settings) => HasSeeds(settings) || Has(settings, nameof(GossipOptions.BindAddress));

    /// <summary>Gets the section of the clustering provider. Returns null if the application is no silo, or uses another provider.</summary>
    public static IConfigurationSection? FindSection(IConfiguration application) =>
        IsOfOrleans(application) && !NamesOtherProvider(application) ? application.GetSection(SectionName) : null;

    /// <summary>Gets the names that the application's node may have, the most likely first. Beside another provider, only a host's node needs seeds.</summary>
    public static ClusterNameSource[] ListNameSources(IConfiguration application)
    {
        if (!IsOfOrleans(application))
        {
            return [ClusterNameSource.Host, ClusterNameSource.SiloDefault];
        }

        if (!NamesOtherProvider(application))
        {
            return [ClusterNameSource.Silo, ClusterNameSource.SiloDefault];
        }

        return HasSeeds(application) ? [ClusterNameSource.Host, ClusterNameSource.Silo] : [ClusterNameSource.Silo, ClusterNameSource.Host];
    }

    /// <summary>Gets the silo's settings, with their keys moved to the section <c>Gossip</c>. The section of another provider is left out.</summary>
    public static IEnumerable<KeyValuePair<string, string?>> Read(IConfiguration application)
    {
        var gossipSection = application.GetSection(GossipOptions.SectionName);
        if (!IsOfOrleans(application))
        {
            return [];
        }

        var clustering = FindSection(application);
        var settings = (clustering?.AsEnumerable(makePathsRelative: true) ?? [])
            .Where(static setting => !SiloOnlyKeys.Contains(setting.Key, StringComparer.OrdinalIgnoreCase)).ToDictionary(StringComparer.OrdinalIgnoreCase);
        Add(nameof(GossipOptions.ClusterName), application["Orleans:ClusterId"]);
        Add(nameof(GossipOptions.ServiceId), application["Orleans:ServiceId"] ?? DefaultServiceId);
        if (clustering is not null)
        {
            MergeLists(settings, clustering, application);
            Add(nameof(GossipOptions.Seeds), clustering["ConnectionString"]);
            Add(nameof(GossipOptions.Seeds), application.GetConnectionString(clustering["ConnectionName"] ?? clustering["ServiceKey"] ?? ""));
        }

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

    /// <summary>The moved settings form one late source. A value there would contradict its own entries, and replace those of the other section.</summary>
    private static void MergeLists(Dictionary<string, string?> settings, IConfigurationSection clustering, IConfiguration application)
    {
        foreach (var option in new[] { nameof(GossipOptions.Seeds), nameof(GossipOptions.Tags), nameof(GossipOptions.DnsServers) })
        {
            var list = clustering.GetSection(option);
            if (!ConfiguredList.ReplacesEntries(list, application))
            {
                continue;
            }

            foreach (var entry in list.GetChildren())
            {
                settings.Remove(ConfigurationPath.Combine(option, entry.Key));
            }

            IConfigurationSection[] both = [list, application.GetSection(GossipOptions.SectionName).GetSection(option)];
            var entries = both.SelectMany(each => ConfiguredList.Read(each, application, commasOnly: true));
            settings[option] = string.Join(',', entries.Distinct(StringComparer.Ordinal));
        }
    }

    private static bool HasSeeds(IConfiguration settings) => Has(settings, nameof(GossipOptions.Seeds)) || Has(settings, nameof(GossipOptions.SeedsFile));

    private static bool Has(IConfiguration settings, string option) => settings.GetSection(GossipOptions.SectionName).GetSection(option).Exists();
}
