using System.Collections.Immutable;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>A target for all silos, or for those with a tag. The sender can be one of them.</summary>
internal sealed class SiloGroup(string? tag) : MemberGroup
{
    private readonly string? _tag = tag;

    public static SiloGroup Whole { get; } = new(tag: null);

    internal override bool MayIncludeSender => true;

    internal override SelectorDescription? SelectorDescription => _tag is null ? null : new TagSelectorDescription(_tag, IsForSilos: true);

    private Target StandIns => (_tag is null ? All : Tag(_tag)).IncludingSelf();

    // The routing state cannot decide this, because an Orleans client that is a member has one too.
    public override bool Includes(ClusterMember member) => SiloMetadata.AddressOf(member) is not null && (_tag is null || member.HasTag(_tag));

    // Programs create this target again for each message, and equal targets share their cached recipients.
    public override bool Equals(object? obj) => obj is SiloGroup other && other._tag == _tag;

    public override int GetHashCode() => HashCode.Combine(_tag);

    internal override ImmutableArray<Recipient> Resolve(INodeContext host, RoutingSnapshot routing, RecipientCache cache) =>
        routing.MembersStandForSilos ? StandIns.Resolve(host, routing, cache) : base.Resolve(host, routing, cache);

    internal override IEnumerable<Recipient> Select(RoutingSnapshot routing) => routing.MembersStandForSilos ? StandIns.Select(routing) : base.Select(routing);
}
