using System.Net;
using System.Net.Sockets;
using Gossip.Node;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>What the application has told Orleans about the silo's endpoints.</summary>
/// <param name="Address">The advertised address, or null.</param>
/// <param name="Listeners">The addresses of the listening endpoints. A port without one listens at the advertised address.</param>
/// <param name="IsAnySet">Whether anything is set, even to Orleans' default.</param>
/// <param name="IsFromConfigureEndpoints">Whether <c>ConfigureEndpoints</c> has set the address. With ports only, it sets Orleans' own choice.</param>
internal sealed record ConfiguredEndpoints(IPAddress? Address, IReadOnlyList<IPAddress> Listeners, bool IsAnySet = true, bool IsFromConfigureEndpoints = false)
{
    private const int UnsetPort = IPEndPoint.MaxPort;

    public bool ListensAtOneAddress => Listeners.Any(static listener => !MachineAddresses.IsUnspecified(listener));

    public static ConfiguredEndpoints Of(EndpointOptions options) =>
        new(options.AdvertisedIPAddress, [.. new[] { options.SiloListeningEndpoint?.Address, options.GatewayListeningEndpoint?.Address }.OfType<IPAddress>()]);

    /// <summary>Runs the application's setups on blank options too, because the configured ones do not show who has set what.</summary>
    public static ConfiguredEndpoints Read(EndpointOptions configured, IEnumerable<IConfigureOptions<EndpointOptions>> setups)
    {
        var blank = new EndpointOptions { SiloPort = UnsetPort, GatewayPort = UnsetPort };
        IConfigureOptions<EndpointOptions>? addressSetup = null;
        foreach (var setup in setups)
        {
            var before = blank.AdvertisedIPAddress;
            setup.Configure(blank);
            if (!ReferenceEquals(before, blank.AdvertisedIPAddress))
            {
                addressSetup = setup;
            }
        }

        var isBlank = blank is { SiloPort: UnsetPort, GatewayPort: UnsetPort } && Of(blank) is { Address: null, Listeners.Count: 0 };
        var author = (addressSetup as ConfigureNamedOptions<EndpointOptions>)?.Action?.Method.DeclaringType?.DeclaringType;
        return Of(configured) with { IsAnySet = !isBlank, IsFromConfigureEndpoints = author == typeof(EndpointOptionsExtensions) };
    }

    /// <summary>Whether both ports would accept connections at an advertised address. Orleans' listener at <c>[::]</c> accepts IPv4 too.</summary>
    public bool ListenAt(IPAddress address) => Listeners.All(listener => listener.Equals(address) || listener.Equals(IPAddress.IPv6Any)
        || (listener.Equals(IPAddress.Any) && address.AddressFamily == AddressFamily.InterNetwork));
}
