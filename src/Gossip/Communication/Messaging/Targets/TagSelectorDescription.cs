using Gossip.Primitives;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>What a target selects by, for the error when it selects no node. Equal ones have the same explanation.</summary>
internal abstract record SelectorDescription
{
    private const int MaxListed = 20;

    public abstract string Explain(RoutingSnapshot routing);

    protected static string Quote(string text) => $"'{UntrustedText.Clean(text, UntrustedText.MaxQuoted)}'";

    protected static string List(List<string> texts)
    {
        var more = texts.Count > MaxListed ? $" and {texts.Count - MaxListed} more" : "";
        return string.Join(", ", texts.Take(MaxListed).Select(Quote)) + more;
    }
}

/// <summary>The tags by which a target selects.</summary>
/// <param name="Condition">A tag, or an expression of tags.</param>
/// <param name="IsForSilos">Whether the target selects only silos.</param>
internal sealed record TagSelectorDescription(string Condition, bool IsForSilos = false) : SelectorDescription
{
    /// <summary>Names the condition and the known tags. Those that differ only in case come first.</summary>
    public override string Explain(RoutingSnapshot routing)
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

        return $"{wanted} The known tags are {List(known)}. Tags are case-sensitive.";
    }
}

/// <summary>The condition that narrows a target.</summary>
internal sealed record MetadataSelectorDescription(Target Among, MemberCondition Condition) : SelectorDescription
{
    /// <summary>Names the condition, and what the members have in its place.</summary>
    public override string Explain(RoutingSnapshot routing)
    {
        var members = Among.Select(routing).Select(static recipient => recipient.Member).OfType<ClusterMember>().ToList();
        if (members.Count == 0)
        {
            return Among.SelectorDescription?.Explain(routing) ?? "The target has no member, even without its condition.";
        }

        var earlier = Among.SelectorDescription is MetadataSelectorDescription { Condition.Text: var text } ? $" with {Quote(text)}" : "";
        var wanted = $"Of {members.Count} {(members.Count == 1 ? "member" : "members")}{earlier}, none meets the condition {Quote(Condition.Text)}.";
        var entries = members.SelectMany(static member => member.Metadata).Where(static entry => !SiloMetadata.IsOwnKey(entry.Key)).ToList();
        if (entries.Count == 0)
        {
            return $"{wanted} None has any metadata. Set Gossip:Metadata on the receivers.";
        }

        // An error may reach the application's users, so it shows no value that the condition does not concern.
        var named = entries.FindAll(entry => Condition.Names(entry.Key));
        var seen = named.Count > 0 ? named.Select(static entry => $"{entry.Key}={entry.Value}") : entries.Select(static entry => entry.Key);
        var list = List([.. seen.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)]);
        return $"{wanted} They have {(named.Count > 0 ? "" : "the keys ")}{list}. Metadata is case-sensitive, and can be a few seconds old.";
    }
}

/// <summary>The leader of an election, which was not found in time.</summary>
internal sealed record LeaderSelectorDescription(string Election, string? Cause) : SelectorDescription
{
    public override string Explain(RoutingSnapshot routing) =>
        $"No leader of {Quote(Election)} could take the message within the timeout. {Cause ?? "Check the name, and that a node runs that leader service."}";
}
