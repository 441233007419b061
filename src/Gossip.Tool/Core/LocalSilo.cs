using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using Microsoft.Extensions.Configuration;

namespace Gossip.Tool;

/// <summary>The node of a silo with <c>AddGossip()</c> on this machine. It takes its seeds and its address from Orleans.</summary>
/// <param name="Listener">The address at which the node listens.</param>
/// <param name="Advertised">The silo's <c>AdvertisedIPAddress</c>, if the settings have one.</param>
internal sealed record LocalSilo(IPEndPoint Listener, IPAddress? Advertised)
{
    private const int DefaultSiloPort = 11111;

    /// <summary>The distance of the gossip port from the silo port, as in the provider's <c>GossipPorts</c>.</summary>
    private const int PortDistance = GossipAddress.DefaultPort - DefaultSiloPort;

    /// <summary>The number of ports on 127.0.0.1 that a client without seeds tries by itself.</summary>
    private const int GuessedPorts = 16;

    /// <summary>Asks the system who listens at the gossip port, because Orleans or code may have chosen the silo's address. It sends nothing.</summary>
    public static LocalSilo? Find(IConfiguration application)
    {
        try
        {
            return Find(application, IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners());
        }
        catch (Exception e) when (e is NetworkInformationException or PlatformNotSupportedException)
        {
            return null; // some sandboxes hide the list, and the tool then asks for --seed
        }
    }

    /// <summary>Chooses among this machine's listeners. Returns null if none fits, or if a client's own search of loopback comes first.</summary>
    public static LocalSilo? Find(IConfiguration application, IReadOnlyList<IPEndPoint> listeners)
    {
        var endpoints = application.GetSection("Orleans:Endpoints");
        if (SiloSettings.NamesGossip(application) || (!endpoints.Exists() && listeners.Any(IsGuessed)))
        {
            return null;
        }

        _ = IPAddress.TryParse(endpoints["AdvertisedIPAddress"], out var advertised);
        _ = IPEndPoint.TryParse(endpoints["SiloListeningEndpoint"] ?? "", out var listening);
        var siloPort = int.TryParse(endpoints["SiloPort"], CultureInfo.InvariantCulture, out var configured) ? configured : DefaultSiloPort;
        var port = GossipPortOf(listening?.Port ?? siloPort);
        var address = listening?.Address ?? advertised;
        var found = listeners
            .Where(listener => listener.Port == port)
            .Where(listener => address is null || listener.Address.Equals(address) || IsAny(listener.Address))
            .MinBy(static listener => Convert.ToHexString(listener.Address.GetAddressBytes()), StringComparer.Ordinal); // Orleans takes the lowest
        if (found is null || (IsGuessed(found) && !IsAny(found.Address)))
        {
            return null;
        }

        return new LocalSilo(found, advertised);
    }

    /// <summary>Gives the silo's addresses to options that name no other way to a cluster.</summary>
    public void Complete(GossipOptions options)
    {
        if (options is not { BindAddress: null, Seeds.Count: 0, SeedsFile: null, WebOnly: false })
        {
            return;
        }

        var seed = IsAny(Listener.Address) ? new IPEndPoint(IPAddress.Loopback, Listener.Port) : Listener;
        options.Seeds.Add(seed.ToString());
        options.BindAddress = Listener.ToString();
        if (Advertised is not null)
        {
            options.AdvertiseAddress ??= new IPEndPoint(Advertised, 0).ToString();
        }
    }

    private static int GossipPortOf(int siloPort) => siloPort + PortDistance <= IPEndPoint.MaxPort ? siloPort + PortDistance : siloPort - PortDistance;

    private static bool IsAny(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private static bool IsGuessed(IPEndPoint listener) => listener.Port is >= GossipAddress.DefaultPort and < GossipAddress.DefaultPort + GuessedPorts
        && (listener.Address.Equals(IPAddress.Loopback) || IsAny(listener.Address));
}
