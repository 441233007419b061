namespace Gossip.Primitives;

/// <summary>The names of some nodes as text: one line for each node, with its id, a space and its name.</summary>
internal static class NameList
{
    /// <summary>The system fact with the names of voters that a member knows only from its data directory.</summary>
    public const string MetadataKey = "absent-voters";

    private const int MaxNameLength = 128;

    /// <summary>Lists the nodes whose name is known.</summary>
    public static string Write(IEnumerable<NodeId> nodes, Func<NodeId, string?> findName) =>
        string.Concat(nodes.Select(node => findName(node) is { } name ? $"{node} {name}\n" : ""));

    /// <summary>Gets the name of a node from an untrusted list, or null.</summary>
    public static string? Find(string list, NodeId node)
    {
        var start = $"{node} ";
        foreach (var line in list.AsSpan().EnumerateLines())
        {
            if (line.StartsWith(start, StringComparison.Ordinal) && line[start.Length..].Trim() is { IsEmpty: false } name)
            {
                return UntrustedText.Clean(name.ToString(), MaxNameLength);
            }
        }

        return null;
    }
}
