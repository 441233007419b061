using System.Net;
using Gossip.Transport;

namespace Gossip.Discovery;

/// <summary>Creates the resolver for seeds that are given as DNS names.</summary>
internal static class SeedLookup
{
    private const string Localhost = "localhost";

    /// <summary>
    /// Creates a resolver. Host names are resolved by the given DNS servers, or by the system's resolver if none are given. The system's resolver cannot look
    /// up SRV records, so those always go through <see cref="DnsClient"/>. Search domains, timeouts and the number of attempts come from the system's settings.
    /// </summary>
    public static SeedResolver CreateResolver(IEnumerable<string> dnsServers, TimeProvider time, ulong randomSeed)
    {
        IPEndPoint[] servers = [.. dnsServers.Select(static text => DnsSettings.TryParseServer(text, out var server) ? server : null).OfType<IPEndPoint>()];
        if (servers.Length == 0)
        {
            return new SeedResolver(serviceLookup: new DnsClient(SystemDns.Read, time, randomSeed).FindServiceAsync);
        }

        var client = new DnsClient(() => SystemDns.Read() with { Servers = servers }, time, randomSeed);
        return new SeedResolver(
            (host, cancellationToken) =>
                IsLocalhost(host)
                    ? System.Net.Dns.GetHostAddressesAsync(host, cancellationToken)
                    : client.FindHostAsync(host, cancellationToken), client.FindServiceAsync);
    }

    /// <summary>Whether a host name always means this machine, so that no DNS server is asked for it (RFC 6761 §6.3).</summary>
    public static bool IsLocalhost(string host) => host is Localhost or $"{Localhost}." || host.EndsWith($".{Localhost}", StringComparison.Ordinal);
}
