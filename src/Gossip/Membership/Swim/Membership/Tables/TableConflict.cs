using System.Globalization;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>Two groups of nodes that have the same cluster name, and each a table of its own.</summary>
/// <param name="Own">The side of the node that reports this.</param>
/// <param name="Other">The other side.</param>
[WireMessage]
internal sealed partial record TableConflict([Field(1)] TableMembers Own, [Field(2)] TableMembers Other)
{
    /// <summary>The key under which a member that has met the other side announces this.</summary>
    public const string MetadataKey = "table.rival";

    public bool MustStop => Other.Outranks(Own);

    public byte[] Encode() => WireEncoding.Encode(this, Write);

    public string Describe(string register)
    {
        var own = $"this node's side ({Describe(Own)})";
        var other = $"the other side ({Describe(Other)})";
        return $"Split brain: two groups of nodes with the same cluster name each have their own {register}, and never merge. "
            + $"Stop {(MustStop ? own : other)}, and keep {(MustStop ? other : own)}, unless that side is new and empty. "
            + "First compare both with `gossip store list --seed ADDRESS`. "
            + ((MustStop ? Own : Other).HasMajority
                ? "The stopped side's data is lost, so export its store first. "
                : "The side to stop has no majority, but may have all earlier data. Isolate it, recover it, and export its store first. ")
            + "Then follow \"Two clusters\" in docs/orleans/recovery.md. If the groups should be separate, give them different cluster names.";
    }

    private static string Describe(TableMembers side) => string.Create(
        CultureInfo.InvariantCulture, $"the node at {side.Address}{(side.Members > 1 ? $" and {side.Members - 1} more" : "")}");
}
