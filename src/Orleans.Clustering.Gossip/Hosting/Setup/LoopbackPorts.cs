using System.Net;
using Gossip;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>The ports of a silo for development: Orleans' defaults or the next free ones, so that several silos can run on one machine.</summary>
internal sealed class LoopbackPorts(int gossipPort) : IDisposable
{
    public SiloPort Silo { get; } = SiloPort.Reserve(EndpointOptions.DEFAULT_SILO_PORT, gossipPort);

    public SiloPort Gateway { get; } = SiloPort.Reserve(EndpointOptions.DEFAULT_GATEWAY_PORT, gossipPort);

    /// <summary>Gets the gossip port if the node is bound to loopback; otherwise null.</summary>
    public static int? PortOnLoopback(GossipOptions node)
    {
        if (node.WebOnly || node.AdvertiseAddress is not null)
        {
            return null;
        }

        return node.BindAddress is { } bind ? PortOnLoopback(bind) : GossipAddress.DefaultPort;
    }

    /// <summary>Gets the port of an address on loopback; otherwise null.</summary>
    public static int? PortOnLoopback(string bind)
    {
        // GossipAddress rejects port 0 (any free port), because other nodes cannot connect to it. To check the host anyway, port 0 is replaced with 1 before
        // parsing.
        var isAnyPort = bind.EndsWith(":0", StringComparison.Ordinal) && !bind.EndsWith("::0", StringComparison.Ordinal);
        var parsable = isAnyPort ? $"{bind[..^1]}1" : bind;
        if (!GossipAddress.TryParse(parsable, out var address) || !IsLoopback(address.Host))
        {
            return null;
        }

        return isAnyPort ? 0 : address.Port;
    }

    private static bool IsLoopback(string host) => host == "localhost" || (IPAddress.TryParse(host, out var ip) && IPAddress.IsLoopback(ip));

    public void Dispose()
    {
        Silo.Dispose();
        Gateway.Dispose();
    }
}
