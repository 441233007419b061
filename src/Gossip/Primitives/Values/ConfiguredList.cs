using Microsoft.Extensions.Configuration;

namespace Gossip.Primitives;

/// <summary>Decides between the two forms of a list. .NET merges its sources key by key, so a value never replaces numbered entries by itself.</summary>
internal static class ConfiguredList
{
    /// <summary>Finds the form that a later source has replaced with the other form.</summary>
    /// <param name="list">The list's section.</param>
    /// <param name="root">The configuration that has the section. A section does not show its sources.</param>
    public static ListForm? FindReplaced(IConfigurationSection list, IConfiguration? root)
    {
        if (string.IsNullOrWhiteSpace(list.Value))
        {
            return null;
        }

        var sources = ListSources(root).ToList();
        var value = sources.FindLastIndex(source => source.TryGet(list.Path, out _));
        var lastEntries = sources.FindLastIndex(HasEntries);
        if (value < 0 || lastEntries < 0)
        {
            return null;
        }

        if (value > lastEntries)
        {
            return ListForm.Entries;
        }

        return value < sources.FindIndex(HasEntries) ? ListForm.Value : null;

        bool HasEntries(IConfigurationProvider source) => source.GetChildKeys([], list.Path).Any();
    }

    /// <summary>Gets the sections whose values count: the list's own, and its numbered entries.</summary>
    public static List<IConfigurationSection> GetParts(IConfigurationSection list, IConfiguration? root) => FindReplaced(list, root) switch
    {
        ListForm.Entries => [list],
        ListForm.Value => [.. list.GetChildren()],
        _ => [list, .. list.GetChildren()],
    };

    public static IEnumerable<string> Read(IConfigurationSection list, IConfiguration? root, bool commasOnly = false) =>
        GetParts(list, root).SelectMany(part => TextValue.SplitList(part.Value ?? "", commasOnly));

    private static IEnumerable<IConfigurationProvider> ListSources(IConfiguration? root) => ((root as IConfigurationRoot)?.Providers ?? [])
        .SelectMany(static source => source is ChainedConfigurationProvider { Configuration: IConfigurationRoot inner } ? ListSources(inner) : [source]);
}

internal enum ListForm
{
    /// <summary>One value with separators.</summary>
    Value,

    /// <summary>Numbered entries, as an array in JSON gives.</summary>
    Entries,
}
