using System.Net;
using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.Node;

/// <summary>Opens a node's sockets according to its options, and determines its advertised address and its seeds.</summary>
internal sealed class AddressPlan(
    SocketTransport sockets, ITransport transport, WebDialer webDialer, TlsLinks? tls, NodeEndpoint advertised, IReadOnlyList<string> seeds) : IDisposable
{
    /// <summary>
    /// The maximum number of ports that a node without a bind address tries, starting at the default port. It is large enough for all the nodes that
    /// parallel tests start on one machine.
    /// </summary>
    private const int MaxLoopbackPorts = 256;

    /// <summary>
    /// The minimum number of loopback ports, starting at the default port, that a node without options uses as seeds. If the node had to bind a port beyond
    /// these, all ports below its own become seeds. They were in use, probably by other nodes.
    /// </summary>
    private const int MinGuessedSeeds = 16;

    /// <summary>The sockets. A node on an in-memory network opens none.</summary>
    public SocketTransport Sockets => sockets;

    /// <summary>Carries the node's packets: the sockets, or an in-memory network.</summary>
    public ITransport Transport => transport;

    /// <summary>The TLS connections, or null without TLS.</summary>
    public TlsLinks? Tls => tls;

    public NodeEndpoint Advertised => advertised;

    public IReadOnlyList<string> Seeds => seeds;

    /// <summary>Whether a node without a bind address may listen at an endpoint.</summary>
    public static bool IsDefaultEndpoint(NodeEndpoint endpoint) =>
        endpoint.Port - GossipAddress.DefaultPort is >= 0 and < MaxLoopbackPorts && endpoint == NodeEndpoint.From(IPAddress.Loopback, endpoint.Port);

    /// <summary>Opens the sockets.</summary>
    public static async Task<AddressPlan> OpenAsync(
        GossipOptions options, SeedResolver seedResolver, SourceAddressFilter gate, TlsLinks? tls, TimeProvider time, CancellationToken cancellationToken)
    {
        var hosts = seedResolver.OwnHostLookup is { } lookup ? new UrlHostResolver(lookup, Dns.GetHostAddressesAsync, time) : null;
        var dialer = new WebDialer(options.Web, time, hosts);
        SocketTransport? transport = null;
        try
        {
            if (options.Network is { } network)
            {
                var bound = BindInMemory(options, network);
                return new AddressPlan(
                    SocketTransport.Bind(new TransportOptions { BindEndpoint = bound.LocalEndpoint, DialOnly = true }),
                    bound,
                    dialer,
                    tls,
                    bound.LocalEndpoint,
                    options.BindAddress is null ? GetSeeds(options, bound.LocalEndpoint) : [.. options.Seeds]);
            }

            var addresses = options.Client || options.WebOnly ? LocalAddresses.None
                : await LocalAddresses.ResolveAsync(options, new SeedResolver(), seedResolver, FindCandidates, cancellationToken).ConfigureAwait(false);
            transport = options.BindAddress is null && !options.Client && !options.WebOnly ? BindLoopback(BindSockets) : BindSockets(addresses.Bind);
            var advertised = addresses.GetAdvertised(transport.LocalEndpoint.Port);
            if (GetWebAddress(options) is { } web && !options.Client)
            {
                advertised = options.WebOnly ? NodeEndpoint.From(web) : advertised with { Web = web };
            }

            return new AddressPlan(transport, transport, dialer, tls, advertised, GetSeeds(options, advertised));
        }
        catch
        {
            dialer.Dispose();
            if (transport is not null)
            {
                await transport.DisposeAsync().ConfigureAwait(false);
            }

            throw;
        }

        SocketTransport BindSockets(NodeEndpoint endpoint) => SocketTransport.Bind(CreateTransportOptions(options, dialer, gate, tls, time, endpoint));

        IEnumerable<IPAddress> FindCandidates() => LocalAddresses.FindCandidates(options, MachineAddresses.Read());
    }

    /// <summary>Disposes the resources that outgoing web connections share. Call it after the transport is disposed.</summary>
    public void Dispose() => webDialer.Dispose();

    private static WebAddress? GetWebAddress(GossipOptions options) =>
        options.Web.Address is { } text && WebAddress.TryParse(text, out var web, out _) ? web : null;

    private static ITransport BindInMemory(GossipOptions options, IVirtualNetwork network)
    {
        var isStreamOnly = options.Client || !options.HasDatagrams;
        if (options.BindAddress is null)
        {
            return BindLoopback(endpoint => network.Bind(endpoint, isStreamOnly));
        }

        var address = GossipAddress.ParseBind(options.BindAddress);
        return network.Bind(NodeEndpoint.From(address.Ip!, (ushort)address.Port), isStreamOnly);
    }

    /// <summary>Binds to the default port on loopback, or to the next free port, so that processes started without options find each other.</summary>
    private static T BindLoopback<T>(Func<NodeEndpoint, T> bind)
    {
        for (var port = GossipAddress.DefaultPort; ; port++)
        {
            try
            {
                return bind(NodeEndpoint.From(IPAddress.Loopback, (ushort)port));
            }
            catch (GossipBindException) when (port < GossipAddress.DefaultPort + MaxLoopbackPorts - 1)
            {
                // The port is in use, probably by a node of this cluster. Try the next one.
            }
        }
    }

    private static TransportOptions CreateTransportOptions(
        GossipOptions options, WebDialer web, SourceAddressFilter gate, TlsLinks? tls, TimeProvider time, NodeEndpoint bind)
    {
        var transportOptions = new TransportOptions
        {
            BindEndpoint = bind,
            StreamOnly = !options.HasDatagrams,
            DialOnly = options.Client || options.WebOnly,
            MaxDatagramSize = options.MaxDatagramSize,
            Admits = gate.SourceFilter,
            Users = gate.Users,
            Dialer = gate.Users is { } users ? users.Dial : LazySocketLink.Plain,
            TimeProvider = time,
        };
        if (tls is not null)
        {
            transportOptions = transportOptions with { Dialer = tls.Dial, AcceptedLinkFactory = tls.Accept };
        }

        var router = new LinkRouter(transportOptions.Dialer, web.Dial, transportOptions);
        if (options.Dialer is not { } customDialer)
        {
            return transportOptions with { Dialer = router.Dial };
        }

        return transportOptions with { Dialer = new ApplicationDialer(customDialer, router.Dial, options.HasTlsOnDialer ? tls : null).Dial };
    }

    private static string[] GetSeeds(GossipOptions options, NodeEndpoint advertised)
    {
        var isOnDefaultLoopback = !options.WebOnly && options.BindAddress is null && advertised.IsLoopback;
        var canUseLoopbackSeeds = options.Client || isOnDefaultLoopback;
        if (!options.GuessesSeeds() || options.IsIsolated || !canUseLoopbackSeeds)
        {
            return [.. options.Seeds];
        }

        var count = Math.Clamp(advertised.Port - GossipAddress.DefaultPort, MinGuessedSeeds, MaxLoopbackPorts);
        var otherPorts = Enumerable.Range(GossipAddress.DefaultPort, count).Where(port => port != advertised.Port);
        return [.. otherPorts.Select(static port => $"{IPAddress.Loopback}:{port}")];
    }
}
