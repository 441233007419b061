using Gossip.Primitives;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>The tags by which a target selects, for the error when it selects no node.</summary>
/// <param name="Condition">A tag, or an expression of tags.</param>
/// <param name="IsForSilos">Whether the target selects only silos.</param>
internal readonly record struct WantedTags(string Condition, bool IsForSilos = false)
{
    private const int MaxListed = 20;

    /// <summary>Names the condition and the known tags. Those that differ only in case come first.</summary>
    public string Explain(RoutingSnapshot routing)
    {
        var condition = Condition;
        var onlySilos = IsForSilos && !routing.MembersStandForSilos;
        var candidates = routing.View.Present.Where(member => !onlySilos || SiloMetadata.AddressOf(member) is not null).ToList();
        var wanted = $"No {(IsForSilos ? "silo" : "member")} has the tag {Quote(condition)}.";
        if (candidates.Count == 0)
        {
            return $"{wanted} This node knows no silo. Check that each silo calls silo.AddGossip() or silo.UseGossipClustering().";
        }

        var known = candidates.SelectMany(static member => member.Tags)
            .Distinct(StringComparer.Ordinal)
            .OrderByDescending(tag => condition.Contains(tag, StringComparison.OrdinalIgnoreCase))
            .ThenBy(static tag => tag, StringComparer.Ordinal)
            .ToList();
        if (known.Count == 0)
        {
            return $"{wanted} None has any tag. Set Gossip:Tags on the receivers.";
        }

        var more = known.Count > MaxListed ? $" and {known.Count - MaxListed} more" : "";
        return $"{wanted} The known tags are {string.Join(", ", known.Take(MaxListed).Select(Quote))}{more}. Tags are case-sensitive.";
    }

    private static string Quote(string tag) => $"'{UntrustedText.Clean(tag, UntrustedText.MaxQuoted)}'";
}
