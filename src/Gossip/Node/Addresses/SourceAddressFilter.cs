using System.Net;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>
/// Filters datagrams and connections by source address (<see cref="GossipOptions.AllowedNetworks"/>). Refused traffic is counted and dropped unread.
/// </summary>
internal sealed class SourceAddressFilter(IEnumerable<string> networks, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly IPNetwork[] _ranges = [.. networks.Select(NetworkText.Parse)];
    private readonly Throttle _warningLimit = new(time, WarningInterval);
    private Counter _refused;

    /// <summary>Tests whether a source address is accepted. Null if all addresses are accepted.</summary>
    public Predicate<NodeEndpoint>? SourceFilter => _ranges.Length == 0 ? null : IsAllowed;

    /// <summary>The check of local users, or null if a secret or a setting takes its place.</summary>
    public LocalUserFilter? Users { get; init; }

    public long Refused => _refused.Value;

    private bool IsAllowed(NodeEndpoint from)
    {
        var address = from.ToIPAddress().MapToIPv6(); // so that ::/0 admits IPv4 too
        foreach (var range in _ranges)
        {
            if (range.Contains(address))
            {
                return true;
            }
        }

        _refused.Add();
        if (_warningLimit.TryAcquire())
        {
            GossipLog.NetworkRefused(logger, from.ToString(), Refused);
        }

        return false;
    }
}
