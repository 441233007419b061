using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Gossip.Primitives;

namespace Gossip.Discovery;

/// <summary>The DNS servers, their timeout, and the domains that are appended to short names, as in resolv.conf(5).</summary>
internal sealed record DnsSettings
{
    public const int Port = 53;

    /// <summary>
    /// Limits on the settings. Except for <see cref="MaxDomains"/>, they are those of the C library's resolver. More servers, domains or attempts would only
    /// delay an error.
    /// </summary>
    private const int MaxServers = 3;
    private const int MaxDomains = 32;
    private const int MaxAttempts = 5;
    private const int MaxDots = 15;
    private const int MaxTimeoutSeconds = 30;

    /// <summary>
    /// The default timeout. It is shorter than the C library's 5 seconds, because a starting node waits for the first answer. A failed seed lookup is soon
    /// retried anyway.
    /// </summary>
    private const int DefaultTimeoutSeconds = 2;

    public IReadOnlyList<IPEndPoint> Servers { get; init; } = [];

    public IReadOnlyList<string> SearchDomains { get; init; } = [];

    /// <summary>A name with at least this many dots is first tried as it is, before any search domain is appended.</summary>
    public int Dots { get; init; } = 1;

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(DefaultTimeoutSeconds);

    /// <summary>The number of times that each server is asked.</summary>
    public int Attempts { get; init; } = 2;

    /// <summary>Converts a name to lower case, without a final dot.</summary>
    public static string Normalize(string name) => (name.EndsWith('.') ? name[..^1] : name).ToLowerInvariant();

    /// <summary>Parses the text of a resolv.conf. Unknown lines are ignored, as resolvers do.</summary>
    public static DnsSettings Parse(string text)
    {
        List<IPEndPoint> servers = [];
        var settings = new DnsSettings();
        foreach (var line in text.AsSpan().EnumerateLines())
        {
            if (line.TrimStart() is ['#' or ';', ..])
            {
                continue;
            }

            string[] words = line.ToString().Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
            settings = words switch
            {
                ["search", .. var domains] => settings with { SearchDomains = Normalized(domains) },
                ["domain", var domain, ..] => settings with { SearchDomains = Normalized([domain]) },
                ["options", .. var options] => options.Aggregate(settings, static (all, option) => all.WithOption(option)),
                _ => settings,
            };
            if (words is ["nameserver", var server, ..] && servers.Count < MaxServers && IPAddress.TryParse(server, out var ip))
            {
                servers.Add(new IPEndPoint(ip, Port));
            }
        }

        return settings with { Servers = servers.Count > 0 ? servers : [new IPEndPoint(IPAddress.Loopback, Port)] };
    }

    /// <summary>Parses a server of <see cref="GossipOptions.DnsServers"/>: an IP address, with a port if it is not 53.</summary>
    public static bool TryParseServer(string? text, out IPEndPoint server)
    {
        server = new IPEndPoint(IPAddress.None, 0);
        if (string.IsNullOrEmpty(text)
            || !HostAndPort.TrySplit(text, out var host, out var port, out _)
            || !IPEndPoint.TryParse(port is null ? host : $"{host}:{port}", out var parsed)
            || !IsStandardNotation(text, parsed.Address))
        {
            return false;
        }

        server = parsed.Port == 0 ? new IPEndPoint(parsed.Address, Port) : parsed;
        return true;
    }

    /// <summary>
    /// Gets the full names to try for a name: the name itself, and the name with each search domain appended. <see cref="Dots"/> determines whether the name
    /// itself comes first or last.
    /// </summary>
    public IEnumerable<string> Candidates(string name)
    {
        var normalized = Normalize(name);
        if (name.EndsWith('.'))
        {
            return [normalized];
        }

        var appended = SearchDomains.Select(domain => $"{normalized}.{domain}");
        return normalized.Count(static c => c == '.') >= Dots ? [normalized, .. appended] : [.. appended, normalized];
    }

    /// <summary>
    /// Whether an address is IPv6, or IPv4 written as four decimal numbers. Legacy forms (10.1, 0177.1) are refused, because they do not mean the hosts that a
    /// reader would expect.
    /// </summary>
    private static bool IsStandardNotation(string text, IPAddress ip) =>
        ip.AddressFamily == AddressFamily.InterNetworkV6 || text.StartsWith(ip.ToString(), StringComparison.Ordinal);

    private static string[] Normalized(string[] domains) =>
        [.. domains.Take(MaxDomains).Select(Normalize).Where(static domain => domain.Length > 0)];

    private DnsSettings WithOption(string option)
    {
        var colon = option.IndexOf(':', StringComparison.Ordinal);
        if (colon < 0 || !int.TryParse(option.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var value))
        {
            return this;
        }

        return option[..colon] switch
        {
            "ndots" => this with { Dots = Math.Min(value, MaxDots) },
            "timeout" => this with { Timeout = TimeSpan.FromSeconds(Math.Clamp(value, 1, MaxTimeoutSeconds)) },
            "attempts" => this with { Attempts = Math.Clamp(value, 1, MaxAttempts) },
            _ => this,
        };
    }
}
