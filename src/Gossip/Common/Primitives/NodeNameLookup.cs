using System.Runtime.CompilerServices;

namespace Gossip.Primitives;

/// <summary>
/// Finds the name of a node in the views of the nodes in this process, so that text can name a node of which it has only the id. Names are only shown.
/// No decision, key or stored value may depend on one, because a node chooses its own name, and the name may not have arrived yet.
/// </summary>
internal static class NodeNameLookup
{
    private static readonly ConditionalWeakTable<object, Func<NodeId, (string Name, ulong Generation, bool IsLive)?>> Sources = [];

    /// <summary>Adds a source of names, which lasts as long as its owner.</summary>
    public static void AddSource(object owner, Func<NodeId, (string Name, ulong Generation, bool IsLive)?> find) => Sources.Add(owner, find);

    /// <summary>Gets the name of a node, or null. The latest generation counts, and then a running node's view, because a stopped node's is outdated.</summary>
    public static string? Find(NodeId id) => Sources.Select(source => source.Value(id)).Where(static found => found is not null)
        .MaxBy(static found => (found!.Value.Generation, found.Value.IsLive))?.Name;
}
