using System.Globalization;

namespace Gossip;

/// <summary>
/// Identifies one run of a node: its id plus a generation that increases at each start. A message addressed to one generation is never delivered to a later
/// one. A newer generation proves that the older run has ended.
/// </summary>
/// <param name="Id">The identity, which stays the same across restarts.</param>
/// <param name="Generation">
/// A number that increases each time the node starts or rejoins. It is taken from the clock, and raised if other nodes know a higher generation of this node.
/// </param>
public readonly record struct NodeInstance(NodeId Id, ulong Generation)
{
    /// <summary>Formats the <see cref="NodeId.DisplayName"/> and the generation, for logs.</summary>
    /// <returns>For example <c>web-1@1a2b3c</c>.</returns>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Id.DisplayName}@{Generation:x}");

    /// <summary>Formats the short identity and the generation, for programs: the text does not depend on a name.</summary>
    internal string ToKey() => string.Create(CultureInfo.InvariantCulture, $"{Id.Prefix}@{Generation:x}");
}
