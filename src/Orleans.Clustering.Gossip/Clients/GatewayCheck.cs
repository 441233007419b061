using System.Net;
using Gossip;
using Gossip.Silos;

namespace Orleans.Clustering.Gossip;

/// <summary>Explains a client's start that would fail, because the silos answer at other addresses than they advertise.</summary>
internal sealed class GatewayCheck(GossipNode node, AddressMonitor watch)
{
    private volatile bool _hasPassed;
    private string? _reported;

    /// <summary>Checks the gateways until one may be reachable. Orleans repeats its start after this exception, as after an empty list.</summary>
    /// <exception cref="SiloUnavailableException">No gateway can be reached, and the cause is known.</exception>
    public async Task EnsureReachableAsync(IReadOnlyList<MembershipEntry> gateways, CancellationToken cancellationToken)
    {
        if (_hasPassed)
        {
            return;
        }

        if (gateways.Count == 0)
        {
            ThrowIfAny(watch.Faults);
            return;
        }

        List<IPEndPoint> endpoints = [.. gateways.Select(EndpointOf)];
        var members = node.View.Members.ToLookup(SiloAddressMetadata.SiloOf);
        var doubts = gateways
            .SelectMany(gateway => members[gateway.SiloAddress], static (gateway, member) => (Member: member, Endpoint: EndpointOf(gateway)))
            .Where(gateway => AddressCheck.IsDoubtful(node, gateway.Member, gateway.Endpoint));
        if (doubts.ToList() is not [var first, ..] || await IsAnyReachableAsync(first.Endpoint, endpoints, cancellationToken).ConfigureAwait(false))
        {
            _hasPassed = true;
            return;
        }

        if (AddressCheck.Describe(node, first.Member, first.Endpoint) is { } fault)
        {
            if (Interlocked.Exchange(ref _reported, fault) != fault)
            {
                watch.Report(fault);
            }

            ThrowIfAny($" {fault}");
        }
    }

    private static IPEndPoint EndpointOf(MembershipEntry gateway) => new(gateway.SiloAddress.Endpoint.Address, gateway.ProxyPort);

    private static void ThrowIfAny(string faults)
    {
        if (faults.Length > 0)
        {
            throw new SiloUnavailableException($"This client cannot reach any gateway.{faults}");
        }
    }

    /// <summary>One is tried first, because Orleans warns of each connection without data.</summary>
    private static async Task<bool> IsAnyReachableAsync(IPEndPoint first, List<IPEndPoint> all, CancellationToken cancellationToken)
    {
        if (await AddressCheck.AcceptsAsync(first, cancellationToken).ConfigureAwait(false))
        {
            return true;
        }

        var others = all.Except([first]).Select(endpoint => AddressCheck.AcceptsAsync(endpoint, cancellationToken));
        return (await Task.WhenAll(others).ConfigureAwait(false)).Contains(value: true);
    }
}
