using Microsoft.Extensions.Configuration;

namespace Gossip.Primitives;

/// <summary>Decides between the two forms of a list. .NET merges its sources key by key, so a value never replaces numbered entries by itself.</summary>
internal static class ConfiguredList
{
    /// <summary>Whether the list's value comes from a later source than all its entries. A later entry replaces no value: it may be meant to add.</summary>
    /// <param name="list">The list's section.</param>
    /// <param name="root">The configuration that has the section. A section does not show its sources.</param>
    public static bool ReplacesEntries(IConfigurationSection list, IConfiguration? root)
    {
        if (!TextValue.SplitList(list.Value ?? "").Any())
        {
            return false;
        }

        var sources = ListSources(root).ToList();
        var value = sources.FindLastIndex(source => source.TryGet(list.Path, out _));
        var entries = sources.FindLastIndex(source => source.GetChildKeys([], list.Path).Any());
        return value > entries;
    }

    public static IEnumerable<string> Read(IConfigurationSection list, IConfiguration? root, bool commasOnly = false) =>
        ReplacesEntries(list, root) ? TextValue.SplitList(list.Value!, commasOnly) : TextValue.SplitList(list, commasOnly);

    /// <summary>Gets the sources of a configuration. A later one overrides an earlier one.</summary>
    public static IEnumerable<IConfigurationProvider> ListSources(IConfiguration? root) => ((root as IConfigurationRoot)?.Providers ?? [])
        .SelectMany(static source => source is ChainedConfigurationProvider { Configuration: IConfigurationRoot inner } ? ListSources(inner) : [source]);
}
