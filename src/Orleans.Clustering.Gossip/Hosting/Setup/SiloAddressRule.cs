using System.Net;
using System.Net.Sockets;
using Gossip;
using Gossip.Node;

namespace Orleans.Clustering.Gossip;

/// <summary>Chooses the address that a silo without a database advertises. Pure. docs/internals/silos.md has its table.</summary>
/// <param name="given">What the application has told Orleans.</param>
/// <param name="machine">The machine, and the names that it resolves.</param>
internal sealed class SiloAddressRule(ConfiguredEndpoints given, ISiloMachine machine)
{
    /// <summary>Whether the application has named the address. Nothing else then counts.</summary>
    public bool IsNamed => given.Address is { } address
        && !(given.IsFromConfigureEndpoints && address.Equals(machine.FindOrleansDefault(address.AddressFamily)));

    public AddressChoice Choose(GossipOptions node)
    {
        if (!given.IsAnySet && LoopbackPorts.PortOnLoopback(node) is not null)
        {
            return new(AddressSource.Development, IPAddress.Loopback);
        }

        if (AddressRule.AppliesTo(node) && node.AdvertiseNetwork is not null && Offer(AddressSource.Network, ByRule(node)) is { } inNetwork)
        {
            return inNetwork;
        }

        if (IsNamed || given.ListensAtOneAddress)
        {
            return new(AddressSource.Application);
        }

        // ConfigureEndpoints with only ports has set Orleans' default.
        if (given.Address is { } configured)
        {
            var replacement = IsUnusable(configured, node) ? OfferNodeAddress(node, replacesDefault: true) : null;
            return replacement ?? new(AddressSource.Application);
        }

        var usual = machine.FindOrleansDefault(AddressFamily.InterNetwork);
        var offered = OfferNodeAddress(node, replacesDefault: usual is null || IsUnusable(usual, node));
        return offered ?? new(usual is null ? AddressSource.NoNetwork : AddressSource.Orleans);
    }

    /// <summary>Gets the first IPv4 address if Orleans would take a link-local one. Otherwise null.</summary>
    public static IPAddress? FindInPlaceOfLinkLocal(ISiloMachine machine)
    {
        if (machine.FindOrleansDefault(AddressFamily.InterNetwork) is not { } usual || MachineAddresses.IsReachable(usual))
        {
            return null;
        }

        return machine.Addresses.Interfaces.FirstOrDefault(static each => each.Address.AddressFamily == AddressFamily.InterNetwork)?.Address;
    }

    /// <summary>A link-local address works only in a cluster whose seeds are on that link, or on this machine.</summary>
    private static bool IsUnusable(IPAddress orleansDefault, GossipOptions node)
    {
        var localSeeds = AddressRule.NumericSeedsOf(node).Count(static seed => !MachineAddresses.IsReachable(seed));
        var isClusterLocal = localSeeds > 0 && localSeeds == node.Seeds.Count;
        return !MachineAddresses.IsReachable(orleansDefault) && !isClusterLocal;
    }

    private AddressChoice? OfferNodeAddress(GossipOptions node, bool replacesDefault)
    {
        if (!AddressRule.AppliesTo(node))
        {
            return Offer(AddressSource.Node, FindNodeAddress(node));
        }

        var fallback = replacesDefault ? new AddressRule(node, machine.Addresses, []).FirstInterface : null;
        return Offer(AddressSource.Interfaces, ByRule(node) ?? fallback?.Address);
    }

    private AddressChoice? Offer(AddressSource source, IPAddress? address) => address is not null && given.ListenAt(address) ? new(source, address) : null;

    private IPAddress? ByRule(GossipOptions node) => new AddressRule(node, machine.Addresses, machine.FindSeeds(node)).Choose();

    /// <summary>Behind NAT, the node's address is none of the machine's. Orleans' ports may not be forwarded there.</summary>
    private IPAddress? FindNodeAddress(GossipOptions node) =>
        machine.Resolve(AddressRule.HostOf(node.AdvertiseAddress ?? node.BindAddress)).FirstOrDefault(address => machine.Addresses.Find(address) is not null);
}

/// <summary>The address that this package gives Orleans.</summary>
/// <param name="Source">Who has decided.</param>
/// <param name="Address">The address, or null if Orleans keeps what it has.</param>
internal sealed record AddressChoice(AddressSource Source, IPAddress? Address = null);

internal enum AddressSource
{
    /// <summary>Orleans takes the machine's lowest IPv4 address.</summary>
    Orleans,

    /// <summary>Orleans falls back to loopback, because the machine has no IPv4 address.</summary>
    NoNetwork,

    /// <summary>The application has given Orleans an address or a listening endpoint.</summary>
    Application,

    /// <summary>The node is on loopback, and nothing is set.</summary>
    Development,

    /// <summary>The silo calls <c>UseKubernetesHosting</c>.</summary>
    Pod,

    /// <summary>The node's <see cref="GossipOptions.AdvertiseAddress"/> or <see cref="GossipOptions.BindAddress"/>.</summary>
    Node,

    /// <summary><see cref="GossipOptions.AdvertiseNetwork"/>.</summary>
    Network,

    /// <summary>The <see cref="AddressRule"/>, without any setting.</summary>
    Interfaces,
}
