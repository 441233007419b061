using System.Net.NetworkInformation;

namespace Gossip.Discovery;

/// <summary>Reads the DNS settings of this machine. They can change when the machine changes networks, so they are read for each lookup.</summary>
internal static class SystemDns
{
    private const string ResolvConf = "/etc/resolv.conf";

    /// <summary>The maximum number of characters to read, far more than a real resolv.conf contains.</summary>
    private const int MaxCharacters = 16 * 1024;

    public static DnsSettings Read() => OperatingSystem.IsWindows() ? ReadInterfaces() : DnsSettings.Parse(ReadFile());

    private static string ReadFile()
    {
        try
        {
            using var reader = File.OpenText(ResolvConf);
            var buffer = new char[MaxCharacters];
            return new string(buffer, 0, reader.ReadBlock(buffer, 0, buffer.Length));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return ""; // like an empty file, this selects the DNS server on this machine
        }
    }

    private static DnsSettings ReadInterfaces()
    {
        IPInterfaceProperties[] interfaces =
        [
            .. NetworkInterface.GetAllNetworkInterfaces()
                .Where(static nic => nic.OperationalStatus == OperationalStatus.Up && nic.NetworkInterfaceType != NetworkInterfaceType.Loopback)
                .Select(static nic => nic.GetIPProperties()),
        ];

        // Windows reports site-local IPv6 placeholders for an interface without DNS servers, but no server listens on those addresses.
        var servers = interfaces.SelectMany(static ip => ip.DnsAddresses).Where(static ip => !ip.IsIPv6SiteLocal).Distinct();
        var domains = interfaces.Select(static ip => ip.DnsSuffix).Where(static suffix => suffix is { Length: > 0 }).Distinct(StringComparer.OrdinalIgnoreCase);
        return DnsSettings.Parse(string.Join('\n', [.. servers.Select(static ip => $"nameserver {ip}"), $"search {string.Join(' ', domains)}"]));
    }
}
