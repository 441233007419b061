using System.Collections.Immutable;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>A target for the silo with an address, which can be the sender. It always has one recipient, so that a result can name an unknown silo.</summary>
internal sealed class SingleSilo(string address) : Target
{
    private readonly string _address = address;

    internal override bool MayIncludeSender => true;

    // Programs create this target again for each message, and equal targets share their cached recipient.
    public override bool Equals(object? obj) => obj is SingleSilo other && other._address == _address;

    public override int GetHashCode() => StringComparer.Ordinal.GetHashCode(_address);

    internal override ImmutableArray<Recipient> Resolve(INodeContext host, RoutingSnapshot routing, RecipientCache cache)
    {
        var known = cache.For(routing, changes: 0);
        return known.TryGet(this, out var recipients) ? recipients : known.Add(this, [.. Select(routing)], recipients: 1);
    }

    internal override IEnumerable<Recipient> Select(RoutingSnapshot routing)
    {
        if (routing.View.Members.FirstOrDefault(member => SiloMetadata.AddressOf(member) == _address) is { } found)
        {
            return [Recipient.Of(routing, found)];
        }

        var isActive = routing.Undiscovered.Any(silo => silo.Address == _address);
        return [new Recipient(new UndiscoveredSilo(_address, isActive))];
    }
}
