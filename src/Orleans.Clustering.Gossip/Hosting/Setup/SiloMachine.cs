using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Gossip;
using Gossip.Node;

namespace Orleans.Clustering.Gossip;

/// <summary>What the choice of addresses needs to know of the machine.</summary>
internal interface ISiloMachine
{
    MachineAddresses Addresses { get; }

    /// <summary>Gets the address that Orleans takes by itself, or null if the machine has none.</summary>
    IPAddress? FindOrleansDefault(AddressFamily family);

    /// <summary>Gets the addresses of the seeds, as far as they can decide between network interfaces.</summary>
    IReadOnlyList<IPAddress> FindSeeds(GossipOptions node);

    /// <summary>Gets the addresses of a host, IPv4 first. Empty if there is no host, or if its name does not resolve.</summary>
    IReadOnlyList<IPAddress> Resolve(string? host);
}

/// <summary>Reads the real machine. Its addresses and the seeds are read once, so that a silo and its node see the same ones.</summary>
internal sealed class SiloMachine(Func<NetworkInterface[]> listInterfaces) : ISiloMachine
{
    /// <summary>Orleans reads its endpoints without awaiting, so the start blocks for at most this long.</summary>
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(2);

    private List<IPAddress>? _seeds;

    public MachineAddresses Addresses => field ??= MachineAddresses.Read(listInterfaces);

    /// <summary>Unlike <see cref="Addresses"/>, Orleans counts link-local addresses too.</summary>
    public IPAddress? FindOrleansDefault(AddressFamily family)
    {
        try
        {
            return listInterfaces()
                .Where(static each => each.OperationalStatus == OperationalStatus.Up)
                .SelectMany(static each => each.GetIPProperties().UnicastAddresses, static (_, unicast) => unicast.Address)
                .Where(address => address.AddressFamily == family && !IPAddress.IsLoopback(address))
                .MinBy(static address => Convert.ToHexString(address.GetAddressBytes()), StringComparer.Ordinal);
        }
        catch (NetworkInformationException)
        {
            return null; // systemd's RestrictAddressFamilies can forbid netlink. Orleans then finds no address either
        }
    }

    public IReadOnlyList<IPAddress> FindSeeds(GossipOptions node)
    {
        // With one interface there is nothing to choose, so the start need not wait for DNS.
        var hasSeveral = Addresses.Interfaces.CountBy(static each => each.Address.AddressFamily).Any(static family => family.Value > 1);
        var looksNamesUp = hasSeveral && node.AdvertiseNetwork is null && node.DnsServers.Count == 0;
        return _seeds ??= looksNamesUp ? ResolveAll(node.Seeds.Select(AddressRule.HostOf)) : [.. AddressRule.NumericSeedsOf(node)];
    }

    public IReadOnlyList<IPAddress> Resolve(string? host) => ResolveAll([host]);

    private static List<IPAddress> ResolveAll(IEnumerable<string?> hosts)
    {
        var lookups = hosts.OfType<string>().Select(LookUpAsync).ToList();
        _ = Task.WhenAll(lookups).Wait(LookupTimeout);
        return [.. lookups.Where(static lookup => lookup.IsCompletedSuccessfully).SelectMany(static lookup => lookup.Result)];
    }

    private static async Task<IEnumerable<IPAddress>> LookUpAsync(string host)
    {
        try
        {
            var addresses = await Dns.GetHostAddressesAsync(host).ConfigureAwait(false);
            return addresses.OrderBy(static address => address.AddressFamily != AddressFamily.InterNetwork);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return []; // the node reports such a name when it starts
        }
    }
}
