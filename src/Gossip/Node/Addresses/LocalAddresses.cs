using System.Net;
using System.Net.Sockets;
using Gossip.Discovery;
using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.Node;

/// <summary>A node's bind address and advertised address, derived from its options. Both are determined before a socket is opened.</summary>
/// <param name="Bind">The address to listen at. Port 0 means any free port.</param>
/// <param name="Advertised">The address that other nodes dial. Port 0 means the bound port.</param>
internal readonly record struct LocalAddresses(NodeEndpoint Bind, NodeEndpoint Advertised)
{
    /// <summary>The addresses of a node that does not listen.</summary>
    public static LocalAddresses None => new(NodeEndpoint.NotListening, NodeEndpoint.NotListening);

    /// <summary>Determines the addresses from valid options.</summary>
    /// <param name="options">The options.</param>
    /// <param name="resolver">Resolves the node's own names.</param>
    /// <param name="seedResolver">Resolves the names of seeds.</param>
    /// <param name="getMachineAddresses">Gets the addresses of this machine that other nodes may be able to reach, most likely first.</param>
    /// <param name="cancellationToken">Cancels the lookups.</param>
    /// <exception cref="GossipAddressException">With these options, other nodes would not be able to reach this node.</exception>
    public static async Task<LocalAddresses> ResolveAsync(
        GossipOptions options,
        SeedResolver resolver,
        SeedResolver seedResolver,
        Func<IEnumerable<IPAddress>> getMachineAddresses,
        CancellationToken cancellationToken)
    {
        var bind = await ResolveBindAsync(options, resolver, seedResolver, cancellationToken).ConfigureAwait(false);
        var advertised = options.AdvertiseAddress is { } text
            ? await ResolveAdvertisedAsync(
                    GossipAddress.ParseAdvertised(text), bind, options.Seeds, resolver, seedResolver, getMachineAddresses, cancellationToken)
                .ConfigureAwait(false)
            : GetDefaultAdvertised(bind, getMachineAddresses) ?? throw new GossipAddressException(
                $"BindAddress '{options.BindAddress}' listens on all addresses, but this machine has only loopback addresses. "
                + "Set AdvertiseAddress to the address at which other nodes reach this one.");
        if (advertised.IsUnspecified)
        {
            throw new GossipAddressException(
                $"AdvertiseAddress '{options.AdvertiseAddress}' is not a usable address. "
                    + "Set AdvertiseAddress to an address at which other nodes reach this one.");
        }

        if (bind.IsUnspecified)
        {
            // Both 0.0.0.0 and [::] mean all addresses. If the advertised address is IPv6, the node binds [::], which also accepts IPv4.
            return new LocalAddresses(advertised.IsIpv4 ? bind : NodeEndpoint.From(IPAddress.IPv6Any, bind.Port), advertised);
        }

        return bind.IsIpv4 == advertised.IsIpv4 ? new LocalAddresses(bind, advertised) : throw new GossipAddressException(
            $"AdvertiseAddress '{options.AdvertiseAddress}' is {Family(advertised)}, but the node listens only at {bind.ToIPAddress()}, "
            + $"which is {Family(bind)}. Set BindAddress to [::]:{bind.Port}, which accepts both.");
    }

    /// <summary>Gets the advertised address for a bound port.</summary>
    public NodeEndpoint GetAdvertised(ushort port) => Advertised.Port == 0 ? Advertised with { Port = port } : Advertised;

    /// <summary>Gets the addresses of a machine that its node may advertise, most likely first.</summary>
    /// <exception cref="GossipAddressException">The machine has no address in <see cref="GossipOptions.AdvertiseNetwork"/>.</exception>
    public static IEnumerable<IPAddress> FindCandidates(GossipOptions options, MachineAddresses machine)
    {
        if (new AddressRule(options, machine, AddressRule.NumericSeedsOf(options)).Choose() is { } chosen)
        {
            return [chosen];
        }

        List<IPAddress> all = [.. machine.Interfaces.Select(static each => each.Address)];
        var known = all.Count > 0 ? string.Join(", ", all) : "only loopback";
        return options.AdvertiseNetwork is null ? all : throw new GossipAddressException(
            $"This machine has no address in AdvertiseNetwork '{options.AdvertiseNetwork}'. Its addresses are: {known}. "
            + "Correct the option, or start the node after that network is up.");
    }

    private static async Task<NodeEndpoint> ResolveBindAsync(
        GossipOptions options, SeedResolver resolver, SeedResolver seedResolver, CancellationToken cancellationToken)
    {
        var address = GossipAddress.ParseBind(options.BindAddress ?? IPAddress.Loopback.ToString());
        var bind = SelectPreferred(await resolver.ResolveAsync(address, cancellationToken).ConfigureAwait(false), preferIpv4: true);
        var isUnreachable = bind.IsLoopback
            && (address.Ip is null ? IsLoopbackAlias(address, bind) : options.AdvertiseAddress is null && options.Web.Address is null);
        foreach (var seed in isUnreachable ? options.Seeds : [])
        {
            if (await IsRemoteSeedAsync(seed, seedResolver, cancellationToken).ConfigureAwait(false))
            {
                throw new GossipAddressException(
                    $"BindAddress '{options.BindAddress ?? address.Host}' resolves to the loopback address {bind.ToIPAddress()}, "
                    + $"so the seed '{seed}' could not reach this node. "
                    + $"Set BindAddress to an address of this machine's network, or to 0.0.0.0:{bind.Port} for all addresses.");
            }
        }

        return bind;
    }

    private static async Task<bool> IsRemoteSeedAsync(string seed, SeedResolver resolver, CancellationToken cancellationToken)
    {
        try
        {
            return (await resolver.ResolveAsync(GossipAddress.Parse(seed), cancellationToken).ConfigureAwait(false)).Any(static endpoint =>
                !endpoint.IsLoopback);
        }
        catch (SeedUnresolvableException)
        {
            return false;
        }
    }

    private static async Task<NodeEndpoint> ResolveAdvertisedAsync(
        GossipAddress address,
        NodeEndpoint bind,
        IEnumerable<string> seeds,
        SeedResolver resolver,
        SeedResolver seedResolver,
        Func<IEnumerable<IPAddress>> getMachineAddresses,
        CancellationToken cancellationToken)
    {
        var advertised = SelectPreferred(await resolver.ResolveAsync(address, cancellationToken).ConfigureAwait(false), bind.IsUnspecified || bind.IsIpv4);
        if (!IsLoopbackAlias(address, advertised))
        {
            return advertised;
        }

        if (GetDefaultAdvertised(bind, getMachineAddresses) is { } fallback)
        {
            return fallback with { Port = advertised.Port };
        }

        foreach (var seed in seeds)
        {
            if (await IsRemoteSeedAsync(seed, seedResolver, cancellationToken).ConfigureAwait(false))
            {
                throw new GossipAddressException(
                    $"AdvertiseAddress '{address.Host}' is {advertised.ToIPAddress()}, and this machine has only loopback addresses, "
                    + $"so the seed '{seed}' could not reach this node. "
                    + "Start the node after the network is up, or set AdvertiseAddress to an IP address.");
            }
        }

        return advertised;
    }

    /// <summary>
    /// Chooses one of the addresses that a host name resolves to. It prefers non-loopback addresses first, and the given address family second.
    /// </summary>
    private static NodeEndpoint SelectPreferred(IEnumerable<NodeEndpoint> endpoints, bool preferIpv4) =>
        endpoints.OrderBy(static endpoint => endpoint.IsLoopback).ThenBy(endpoint => endpoint.IsIpv4 != preferIpv4).First();

    /// <summary>
    /// Whether a host name other than localhost resolves to loopback, as a Debian machine's own name does (127.0.1.1). If that address were advertised,
    /// other nodes would dial themselves.
    /// </summary>
    private static bool IsLoopbackAlias(GossipAddress address, in NodeEndpoint endpoint) =>
        address.Ip is null && endpoint.IsLoopback && !SeedLookup.IsLocalhost(address.Host);

    /// <summary>Gets the default advertised address. Null if the node binds all addresses and the machine has only loopback addresses.</summary>
    private static NodeEndpoint? GetDefaultAdvertised(NodeEndpoint bind, Func<IEnumerable<IPAddress>> getMachineAddresses) =>
        !bind.IsUnspecified ? bind with { Port = 0 }
        : getMachineAddresses().OrderBy(ip => bind.IsIpv4 && ip.AddressFamily == AddressFamily.InterNetworkV6)
            .Select(static ip => (NodeEndpoint?)NodeEndpoint.From(ip, 0))
            .FirstOrDefault();

    private static string Family(in NodeEndpoint endpoint) => endpoint.IsIpv4 ? "IPv4" : "IPv6";
}
