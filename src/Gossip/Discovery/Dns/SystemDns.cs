using System.Net.NetworkInformation;

namespace Gossip.Discovery;

/// <summary>Reads the DNS settings of this machine. They can change with its networks, so they are read for each lookup.</summary>
internal static class SystemDns
{
    private const string ResolvConf = "/etc/resolv.conf";

    /// <summary>The largest number of characters that are read. No resolv.conf has more.</summary>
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
            return ""; // an empty file stands for a server on this machine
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

        // Windows adds site-local addresses to empty lists, but no server listens there.
        var servers = interfaces.SelectMany(static ip => ip.DnsAddresses).Where(static ip => !ip.IsIPv6SiteLocal).Distinct();
        var domains = interfaces.Select(static ip => ip.DnsSuffix).Where(static suffix => suffix is { Length: > 0 }).Distinct(StringComparer.OrdinalIgnoreCase);
        return DnsSettings.Parse(string.Join('\n', [.. servers.Select(static ip => $"nameserver {ip}"), $"search {string.Join(' ', domains)}"]));
    }
}
