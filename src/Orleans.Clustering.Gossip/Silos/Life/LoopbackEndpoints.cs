using System.Net;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Chooses the endpoints of a silo for development, if gossip is bound to loopback and no endpoint is configured. The silo then listens on loopback, at
/// Orleans' default ports or the next free ones, so that several silos can run on one machine.
/// </summary>
internal sealed class LoopbackEndpoints(
    IEnumerable<IConfigureOptions<EndpointOptions>> configuration, KubernetesPod pod, TableChoice table, IServiceProvider services)
    : IPostConfigureOptions<EndpointOptions>, IDisposable
{
    private static readonly EndpointOptions Defaults = new();

    private (SiloPort Silo, SiloPort Gateway)? _ports;
    private bool _isResolvingOptions;

    public void PostConfigure(string? name, EndpointOptions options)
    {
        // The gossip options are resolved here instead of being injected, because they may themselves depend on EndpointOptions. For
        // example, a program may derive all its ports from the silo port.
        if (table.IsBeside || pod.IsHost || _isResolvingOptions || IsConfigured())
        {
            return;
        }

        _isResolvingOptions = true;
        var gossipPort = PortOnLoopback(services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value);
        _isResolvingOptions = false;
        if (gossipPort is { } port)
        {
            var (silo, gateway) = _ports ??= (SiloPort.Reserve(Defaults.SiloPort, port), SiloPort.Reserve(Defaults.GatewayPort, port));
            (options.AdvertisedIPAddress, options.SiloPort, options.GatewayPort) = (IPAddress.Loopback, silo.Number, gateway.Number);
        }
    }

    public void Dispose()
    {
        _ports?.Silo.Dispose();
        _ports?.Gateway.Dispose();
    }

    /// <summary>Gets the port of an address on loopback; otherwise null.</summary>
    public static int? PortOnLoopback(string bind)
    {
        // GossipAddress rejects port 0 (any free port), because other nodes cannot connect to it. To check the host anyway, port 0 is replaced with 1 before
        // parsing.
        var isAnyPort = bind.EndsWith(":0", StringComparison.Ordinal) && !bind.EndsWith("::0", StringComparison.Ordinal);
        return GossipAddress.TryParse(isAnyPort ? $"{bind[..^1]}1" : bind, out var address)
            && (address.Host == "localhost" || (IPAddress.TryParse(address.Host, out var ip) && IPAddress.IsLoopback(ip)))
            ? isAnyPort ? 0 : address.Port
            : null;
    }

    /// <summary>Gets the gossip port if the node is bound to loopback; otherwise null.</summary>
    private static int? PortOnLoopback(GossipClusteringOptions options) =>
        options.WebOnly || options.AdvertiseAddress is not null ? null
        : options.BindAddress is { } bind ? PortOnLoopback(bind)
        : GossipAddress.DefaultPort;

    /// <summary>Whether any configuration sets an endpoint, even to Orleans' default.</summary>
    private bool IsConfigured()
    {
        const int unset = IPEndPoint.MaxPort;
        var probe = new EndpointOptions { SiloPort = unset, GatewayPort = unset };
        foreach (var item in configuration)
        {
            item.Configure(probe);
        }

        return probe is not { SiloPort: unset, GatewayPort: unset, AdvertisedIPAddress: null, SiloListeningEndpoint: null, GatewayListeningEndpoint: null };
    }
}
