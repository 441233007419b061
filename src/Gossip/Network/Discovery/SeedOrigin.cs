using Gossip.Primitives;
using Microsoft.Extensions.Configuration;

namespace Gossip.Discovery;

/// <summary>Finds the source of a configured seed. .NET merges arrays by index, so a seed can come from a file that seems to be overridden.</summary>
internal static class SeedOrigin
{
    private static readonly string[] Lists = ["Orleans:Clustering:Seeds", "Gossip:Seeds"];

    /// <summary>Names the key and the source that supply a seed. Returns null if the configuration lacks that seed.</summary>
    public static string? Describe(string seed, IConfiguration configuration)
    {
        var entry = Lists.Select(configuration.GetSection)
            .SelectMany(static list => list.GetChildren().Prepend(list))
            .FirstOrDefault(section => TextValue.SplitList(section.Value ?? "").Contains(seed, StringComparer.Ordinal));
        if (entry is null)
        {
            return null;
        }

        var source = ConfiguredList.ListSources(configuration).LastOrDefault(provider => provider.TryGet(entry.Path, out _));
        return source is null ? $"the setting {entry.Path}" : DescribeSource(source, entry.Path);
    }

    /// <summary>Goes by the text of a source, because this package references none of their types.</summary>
    private static string DescribeSource(IConfigurationProvider source, string key)
    {
        var text = source.ToString() ?? "";
        if (text.StartsWith("EnvironmentVariables", StringComparison.Ordinal))
        {
            return $"the environment variable {key.Replace(":", "__", StringComparison.Ordinal)}";
        }

        if (text.StartsWith("CommandLine", StringComparison.Ordinal))
        {
            return $"the argument --{key}";
        }

        return text.Split('\'') is [_, var file, _] ? $"{key} in '{file}'" : $"{key} in {text}";
    }
}
