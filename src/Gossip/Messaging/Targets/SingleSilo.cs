using System.Collections.Immutable;
using Gossip.Engine;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>A target for the silo with an address, which can be the sender. It always has one recipient, so that a result can name an unknown silo.</summary>
internal sealed class SingleSilo(string address) : Target
{
    private readonly string _address = address;

    internal override bool MayIncludeSender => true;

    // Programs create this target anew for each message, and equal targets share their cached recipient.
    public override bool Equals(object? obj) => obj is SingleSilo other && other._address == _address;

    public override int GetHashCode() => StringComparer.Ordinal.GetHashCode(_address);

    internal override ImmutableArray<Recipient> Resolve(INodeContext host, ClusterView view, RecipientCache cache)
    {
        var known = cache.For(view, changes: 0);
        return known.TryGet(this, out var recipients) ? recipients : known.Add(this, [.. Select(view)], recipients: 1);
    }

    internal override IEnumerable<Recipient> Select(ClusterView view)
    {
        var silo = view.Members.FirstOrDefault(HasAddress) ?? SiloRules.StandIn(_address) with { State = MemberState.Left };
        return [new Recipient(silo)];
    }

    private bool HasAddress(ClusterMember member) => member.Role == SiloRole.Unknown ? member.Name == _address : SiloRules.AddressOf(member) == _address;
}
