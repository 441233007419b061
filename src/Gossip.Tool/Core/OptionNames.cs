using Gossip.Hosting;
using Microsoft.Extensions.Configuration;

namespace Gossip.Tool;

/// <summary>Finds names that match no option, with the code by which nodes read their configuration.</summary>
internal static class OptionNames
{
    private const string Prefix = $"{GossipOptions.SectionName}:";

    /// <summary>Gets the unknown keys of a section, and the warnings about its values.</summary>
    /// <param name="section">The section.</param>
    /// <param name="otherKeys">The valid keys that are not options of a node.</param>
    public static (IEnumerable<UnknownKey> Unknown, IEnumerable<string> Warnings) Check(IConfigurationSection section, IEnumerable<string> otherKeys)
    {
        var read = Read(section, otherKeys);
        return (read.UnknownKeys, read.Warnings);
    }

    /// <summary>Whether a path below the section <c>Gossip</c>, such as <c>Table:Zone</c>, is an option.</summary>
    public static bool IsOption(string path) => Read(CreateSection(path), []).UnknownKeys.Count == 0;

    /// <summary>Gets the error for a path that <c>--option</c> names, or null if it is an option.</summary>
    public static string? FindError(string path) => Check(CreateSection(path), []).Unknown.FirstOrDefault() is { } key
        ? $"--option: '{AsArgument(key.Path)}' is not an option. "
            + (key.Nearest is null ? "docs/reference/configuration.md lists the options." : $"Did you mean {AsArgument(key.Nearest)}?")
        : null;

    private static string AsArgument(string path) => path[Prefix.Length..].Replace(':', '.');

    private static IConfigurationSection CreateSection(string path) =>
        new ConfigurationBuilder().AddInMemoryCollection([new(Prefix + path, bool.TrueString)]).Build().GetSection(GossipOptions.SectionName);

    private static OptionSection Read(IConfigurationSection section, IEnumerable<string> otherKeys) => OptionSection.Read(section, reader =>
    {
        GossipConfiguration.Read(reader, new GossipOptions());
        GossipConfiguration.WarnOfUnknownListenerKeys(reader);
        foreach (var key in otherKeys)
        {
            reader.MarkKnown(key);
        }
    });
}
