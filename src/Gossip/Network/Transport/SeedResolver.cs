using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>Resolves a host name. It throws <see cref="SocketException"/> or <see cref="LookupException"/> when the name has no address.</summary>
internal delegate Task<IPAddress[]> HostLookup(string host, CancellationToken cancellationToken);

/// <summary>
/// Resolves a service name to the targets of its DNS SRV records, in the order in which to try them. It throws <see cref="LookupException"/> if there are
/// none.
/// </summary>
internal delegate Task<IReadOnlyList<SrvTarget>> ServiceLookup(string name, CancellationToken cancellationToken);

/// <summary>
/// The target of one SRV record. <paramref name="Addresses"/> has the IP addresses that came with the DNS answer. If it is empty, the host name must be
/// resolved separately.
/// </summary>
internal sealed record SrvTarget(string Host, ushort Port, IReadOnlyList<IPAddress> Addresses);

/// <summary>The exception for a failed lookup. Its message completes the text "the lookup failed: …".</summary>
internal sealed class LookupException(string problem, Exception? cause = null) : Exception(problem, cause)
{
    /// <summary>Whether a DNS server has said that there is no such record. Otherwise the record may exist.</summary>
    public bool IsDenial { get; init; }
}

/// <summary>Resolves a seed address to all of its endpoints. DNS records can change, so each join attempt resolves the address again.</summary>
internal sealed class SeedResolver(HostLookup? hostLookup = null, ServiceLookup? serviceLookup = null)
{
    /// <summary>
    /// The largest number of endpoints that are used for one address. A DNS answer can hold thousands, but this many seeds are enough to discover all
    /// members.
    /// </summary>
    public const int MaxEndpoints = 256;

    /// <summary>The C library of Alpine returns at most this many addresses for a name, and reports no error.</summary>
    public const int MaxAddressesOfMusl = 48;

    private readonly HostLookup _hostLookup = hostLookup ?? System.Net.Dns.GetHostAddressesAsync;
    private readonly ServiceLookup _serviceLookup = serviceLookup ?? ((_, _) => throw new LookupException("this node has no DNS client"));

    /// <summary>The lookup of the node's own DNS servers, or null if the system resolves host names.</summary>
    public HostLookup? OwnHostLookup { get; } = hostLookup;

    /// <summary>The number of addresses from which the answer for a host name may have been cut short.</summary>
    public int HostLimit { get; init; } =
        hostLookup is null && RuntimeInformation.RuntimeIdentifier.Contains("musl", StringComparison.Ordinal) ? MaxAddressesOfMusl : MaxEndpoints;

    /// <summary>
    /// Resolves an address to its distinct endpoints, in the order in which to try them. The IPv4 and IPv6 addresses of a name alternate.
    /// </summary>
    public async ValueTask<IReadOnlyList<NodeEndpoint>> ResolveAsync(GossipAddress address, CancellationToken cancellationToken)
    {
        if (address.IsService)
        {
            return await ResolveServiceAsync(address, isNeeded: null, cancellationToken).ConfigureAwait(false);
        }

        if (!address.HasSocket)
        {
            return [NodeEndpoint.From(address.Web!)];
        }

        var port = (ushort)address.Port;
        if (address.Ip is { } literal)
        {
            return [NodeEndpoint.From(literal, port) with { Web = address.Web }];
        }

        NodeEndpoint[] endpoints;
        try
        {
            endpoints = [.. Endpoints(await _hostLookup(address.Host, cancellationToken).ConfigureAwait(false), port).Take(MaxEndpoints)];
        }
        catch (Exception error) when (error is SocketException or LookupException)
        {
            throw CreateUnknownHostException(address, error);
        }

        if (endpoints.Length == 0)
        {
            throw CreateUnknownHostException(address, null);
        }

        return address.Web is null ? endpoints : [.. endpoints.Select(endpoint => endpoint with { Web = address.Web })];
    }

    /// <summary>Like <see cref="ResolveAsync"/>, but fails instead of leaving endpoints out.</summary>
    /// <param name="address">The address.</param>
    /// <param name="isNeeded">Selects the endpoints to return. Each target of an SRV record must have one.</param>
    /// <param name="cancellationToken">Cancels the lookup.</param>
    public async ValueTask<IReadOnlyList<NodeEndpoint>> ResolveWholeAsync(
        GossipAddress address, Func<NodeEndpoint, bool> isNeeded, CancellationToken cancellationToken)
    {
        var endpoints = address.IsService
            ? await ResolveServiceAsync(address, isNeeded, cancellationToken).ConfigureAwait(false)
            : await ResolveAsync(address, cancellationToken).ConfigureAwait(false);
        if (endpoints.Count >= MaxEndpoints)
        {
            throw new LookupException($"'{address}' has {MaxEndpoints} addresses or more");
        }

        if (!address.IsService && endpoints.Count >= HostLimit)
        {
            throw new LookupException(
                $"this system's resolver returns at most {HostLimit} addresses, and '{address}' may have more. Set DnsServers, or use an srv+ seed");
        }

        return [.. endpoints.Where(isNeeded)];
    }

    private async Task<IReadOnlyList<NodeEndpoint>> ResolveServiceAsync(
        GossipAddress address, Func<NodeEndpoint, bool>? isNeeded, CancellationToken cancellationToken)
    {
        try
        {
            var targets = await _serviceLookup(address.Host, cancellationToken).ConfigureAwait(false);
            var found = await Task.WhenAll(targets.Take(MaxEndpoints).Select(target => ResolveTargetAsync(address.Web, target, cancellationToken)))
                .ConfigureAwait(false);
            NodeEndpoint[] endpoints = [.. found.SelectMany(static target => target.Endpoints).Distinct().Take(MaxEndpoints)];
            var isEnough = isNeeded is null || (found.Length == targets.Count && Array.TrueForAll(found, target => target.Endpoints.Any(isNeeded)));
            return endpoints.Length > 0 && isEnough ? endpoints
                : throw CreateUnknownServiceException(
                    address, found.Select(static target => target.Problem).FirstOrDefault(static problem => problem is not null));
        }
        catch (LookupException error)
        {
            throw CreateUnknownServiceException(address, error);
        }
    }

    /// <summary>Resolves one target. A target without an address does not fail the whole lookup, because its node may just be starting or stopping.</summary>
    private async Task<TargetResult> ResolveTargetAsync(WebAddress? web, SrvTarget target, CancellationToken cancellationToken)
    {
        if (web is not null)
        {
            return web.TryWithHostAndPort(target.Host, target.Port, out var moved)
                ? new TargetResult([NodeEndpoint.From(moved)], null)
                : new TargetResult([], new LookupException($"the target '{target.Host}:{target.Port}' does not form a valid URL"));
        }

        if (target.Port == 0 || HostAndPort.CheckName(target.Host) is not null)
        {
            return new TargetResult([], new LookupException($"the target '{target.Host}:{target.Port}' cannot be connected to"));
        }

        try
        {
            // A target is a full name (RFC 2782). The final dot keeps the resolver from adding search domains.
            var addresses = target.Addresses.Count > 0 ? target.Addresses : await _hostLookup($"{target.Host}.", cancellationToken).ConfigureAwait(false);
            NodeEndpoint[] endpoints = [.. Endpoints(addresses, target.Port)];
            return new TargetResult(endpoints, endpoints.Length > 0 ? null : new LookupException($"the target '{target.Host}' has no address"));
        }
        catch (Exception error) when (error is SocketException or LookupException)
        {
            return new TargetResult([], new LookupException($"the target '{target.Host}' has no address: {error.Message}", error));
        }
    }

    /// <summary>
    /// Orders addresses so that IPv4 and IPv6 alternate (RFC 8305 §4). An unreachable address family then costs little time. IPv4 comes first, because a node's
    /// name can have IPv6 addresses even though the node listens only on 0.0.0.0. Link-local IPv6 addresses are left out, because they need a zone id, which an
    /// endpoint cannot hold.
    /// </summary>
    private static IEnumerable<NodeEndpoint> Endpoints(IEnumerable<IPAddress> addresses, ushort port)
    {
        var families = addresses.Where(static ip => !ip.IsIPv6LinkLocal)
            .Select(ip => NodeEndpoint.From(ip, port))
            .Distinct()
            .ToLookup(static endpoint => endpoint.IsIpv4);
        return families[true].Index().Concat(families[false].Index()).OrderBy(static each => each.Index).Select(static each => each.Item);
    }

    private static SeedUnresolvableException CreateUnknownHostException(GossipAddress address, Exception? error) => new(
        $"The seed's host name '{address.Host}' has no address. Check its spelling, and the DNS settings of this host"
            + FormatCause(error), error);

    private static SeedUnresolvableException CreateUnknownServiceException(GossipAddress address, Exception? error) => new(
        $"The seed '{address}' does not resolve to any node. "
        + $"Check its spelling, and whether DNS has SRV records for it (dig {address.Host} SRV)" + FormatCause(error), error);

    private static string FormatCause(Exception? error) => error is null ? "." : $" (the lookup failed: {error.Message.TrimEnd('.')}).";

    private sealed record TargetResult(IReadOnlyList<NodeEndpoint> Endpoints, LookupException? Problem);
}
