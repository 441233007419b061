using Gossip.Primitives;

namespace Gossip.Discovery;

/// <summary>Selects the endpoints of a seed that are worth dialling.</summary>
internal static class SeedEndpoints
{
    /// <summary>127.0.1.1, the address to which Debian's hosts file maps the machine's own name.</summary>
    private static readonly Bits128 DebianHostnameAddress = NodeEndpoint.FromIpv4(0x7f000101, 0).Address;

    /// <summary>Gets the endpoints that belong neither to this node nor to a known node.</summary>
    /// <remarks>
    /// A name may resolve to addresses on which its node does not listen. For example, localhost resolves to both 127.0.0.1 and ::1, and a machine's own name
    /// may resolve to a loopback address. If the name belongs to this node or a known node, these extra addresses are left out as well. Dialling them would
    /// always fail.
    /// </remarks>
    public static List<NodeEndpoint> SelectUnknown(IReadOnlyList<NodeEndpoint> endpoints, NodeEndpoint self, Func<NodeEndpoint, bool> isKnown)
    {
        List<NodeEndpoint> known = [.. endpoints.Where(endpoint => IsOwn(endpoint, self) || isKnown(endpoint))];
        return [.. endpoints.Where(endpoint => !known.Contains(endpoint) && !known.Exists(other => AreLoopbackCounterparts(endpoint, other)))];
    }

    private static bool IsOwn(in NodeEndpoint endpoint, in NodeEndpoint self)
    {
        var isOwnHostname = endpoint.Address == DebianHostnameAddress && endpoint.Port == self.Port && !self.IsLoopback;
        return endpoint.SharesAddressWith(self) || isOwnHostname;
    }

    private static bool AreLoopbackCounterparts(in NodeEndpoint one, in NodeEndpoint other)
    {
        var areLoopback = one.IsLoopback && other.IsLoopback;
        return areLoopback && one.Port == other.Port && one.IsIpv4 != other.IsIpv4;
    }
}
