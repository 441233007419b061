using System.Collections.Immutable;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>Selects the present members that meet a condition.</summary>
internal abstract class MemberGroup : Target
{
    internal override bool IsGroup => true;

    internal override object CacheKey => this;

    public abstract bool Includes(ClusterMember member);

    internal override ImmutableArray<Recipient> Resolve(INodeContext host, RoutingSnapshot routing, RecipientCache cache)
    {
        var known = cache.For(routing, changes: 0);
        if (!known.TryGet(CacheKey, out var recipients))
        {
            recipients = [.. Select(routing)];
            known.Add(CacheKey, recipients, recipients.Length);
        }

        return recipients;
    }

    internal override IEnumerable<Recipient> Select(RoutingSnapshot routing) => routing.Undiscovered.IsEmpty
        ? SelectMembers(routing)
        : SelectMembers(routing).Concat(routing.Undiscovered.Select(static silo => new Recipient(silo))).OrderBy(static recipient => recipient.Instance.Id);

    private protected override Target AddSender() => new GroupWithSender(this);

    private IEnumerable<Recipient> SelectMembers(RoutingSnapshot routing)
    {
        foreach (var member in routing.View.Members)
        {
            var isSkippedSender = !MayIncludeSender && member.Id == routing.View.Local.Id;
            if (member.IsPresent && !isSkippedSender && Includes(member))
            {
                yield return Recipient.Of(routing, member);
            }
        }
    }
}

internal sealed class GroupWithSender(MemberGroup others) : MemberGroup
{
    public bool IsOfAll => others == All;

    internal override object CacheKey { get; } = ValueTuple.Create(others.CacheKey);

    internal override bool MayIncludeSender => true;

    internal override SelectorDescription? SelectorDescription => others.SelectorDescription;

    public override bool Includes(ClusterMember member) => others.Includes(member);

    // A client is in its own view, and may have the members' tags because it shares their configuration.
    internal override ImmutableArray<Recipient> Resolve(INodeContext host, RoutingSnapshot routing, RecipientCache cache) =>
        host.SpreadsMetadata ? base.Resolve(host, routing, cache) : others.Resolve(host, routing, cache);
}

internal sealed class TaggedGroup(string tag) : MemberGroup
{
    internal override object CacheKey => tag;

    internal override SelectorDescription? SelectorDescription => new TagSelectorDescription(tag);

    public override bool Includes(ClusterMember member) => member.HasTag(tag);
}

internal sealed class FilteredGroup(Func<ClusterMember, bool> condition, Func<string>? describeTags = null) : MemberGroup
{
    internal override SelectorDescription? SelectorDescription => describeTags is null ? null : new TagSelectorDescription(describeTags());

    public override bool Includes(ClusterMember member) => condition(member);
}
