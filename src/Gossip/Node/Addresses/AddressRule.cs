using System.Net;
using System.Net.Sockets;

namespace Gossip.Node;

/// <summary>
/// Chooses the address of a node that listens on all addresses, and has no <see cref="GossipOptions.AdvertiseAddress"/>.
/// </summary>
/// <remarks>
/// A plain node takes its first interface, and Orleans the lowest address. Clients and firewalls may depend on both. So these stay, unless the
/// application names an address, or no cluster can have worked with them.
/// </remarks>
internal sealed class AddressRule(GossipOptions options, MachineAddresses machine, IEnumerable<IPAddress> seeds)
{
    private readonly List<IPAddress> _seeds = [.. seeds.Where(static seed => !IPAddress.IsLoopback(seed))];

    /// <summary>The interface that leads to the seeds, or null. A seed that is an address of this machine names its interface best.</summary>
    public InterfaceAddress? TowardsSeeds =>
        _seeds.Select(machine.Find).FirstOrDefault(static each => each is not null)
        ?? _seeds.Select(seed => machine.Find(machine.SourceFor(seed))).FirstOrDefault(static each => each is not null);

    public InterfaceAddress? FirstInterface
    {
        get
        {
            var prefersIpv4 = BindOf(options)?.AddressFamily == AddressFamily.InterNetwork;
            return machine.Interfaces.OrderBy(each => prefersIpv4 && each.Address.AddressFamily != AddressFamily.InterNetwork).FirstOrDefault();
        }
    }

    /// <summary>The interface that Orleans takes by itself, unless a link-local address is lower.</summary>
    private InterfaceAddress? LowestInterface => machine.Interfaces.Where(static each => each.Address.AddressFamily == AddressFamily.InterNetwork)
        .MinBy(static each => Convert.ToHexString(each.Address.GetAddressBytes()), StringComparer.Ordinal);

    /// <summary>Whether the seeds are the first voters, which must advertise their listed addresses. It does not matter who creates their table.</summary>
    private bool SeedsCreateTable =>
        options is { SeedsListAllNodes: false, Table: { Votes: true, Founding: TableFounding.Default or TableFounding.Seeds, InitialNodes: 0 } };

    public static bool AppliesTo(GossipOptions options) =>
        options.AdvertiseAddress is null && BindOf(options) is { } bind && MachineAddresses.IsUnspecified(bind);

    /// <summary>Gets the seeds that are IP addresses.</summary>
    public static IEnumerable<IPAddress> NumericSeedsOf(GossipOptions options) =>
        options.Seeds.Select(HostOf).Select(static host => IPAddress.TryParse(host, out var address) ? address : null).OfType<IPAddress>();

    /// <summary>Gets the host of a valid address with any port, or null. <see cref="GossipAddress"/> alone rejects port 0.</summary>
    public static string? HostOf(string? text)
    {
        var dialled = text is [.. var host, ':', '0'] && !host.EndsWith(':') ? $"{host}:1" : text;
        return GossipAddress.TryParse(dialled, out var address) && !address.IsService ? address.Host : null;
    }

    /// <summary>
    /// Gets the address. Null leaves the node its first interface, and Orleans its own choice. Null also if no interface is in the chosen network.
    /// </summary>
    /// <param name="givenToOrleans">The address that the application has given the node's silo, or null.</param>
    public IPAddress? Choose(IPAddress? givenToOrleans = null)
    {
        if (options.AdvertiseNetwork is { } text)
        {
            var isValid = IPNetwork.TryParse(text.Trim(), out var network);
            return machine.Interfaces.FirstOrDefault(each => isValid && network.Contains(each.Address))?.Address;
        }

        var towardsSeeds = TowardsSeeds;
        if (towardsSeeds != FirstInterface)
        {
            if (towardsSeeds is not null && (SeedsCreateTable || KeepsAddressOf(towardsSeeds)) && _seeds.Exists(towardsSeeds.IsNeighbourOf))
            {
                return towardsSeeds.Address;
            }

            if (machine.Find(givenToOrleans) is { } given)
            {
                return given.Address;
            }
        }

        return LowestInterface is { IsHostBridge: true } ? FirstInterface!.Address : null;
    }

    /// <summary>Whether a node that no longer creates tables has used an interface last. Setting <c>Never</c> must not move it to another one.</summary>
    private bool KeepsAddressOf(InterfaceAddress candidate) =>
        options is { SeedsListAllNodes: false, Table: { Votes: true, Founding: TableFounding.Never, InitialNodes: 0 } table }
        && IPAddress.TryParse(HostOf(table.ReadLastAddress()), out var last) && last.Equals(candidate.Address);

    private static IPAddress? BindOf(GossipOptions options) => IPEndPoint.TryParse(options.BindAddress ?? "", out var bind) ? bind.Address : null;
}
