namespace Gossip;

/// <summary>How a node offers its web server to the other members.</summary>
public sealed class GossipDiscoveryOptions
{
    /// <summary>
    /// The addresses at which the others reach this node, such as <c>https://web-1.internal:8443</c>, with at most one for each scheme. Default: none,
    /// which means the addresses that the web server listens on.
    /// </summary>
    public IList<Uri> Urls { get; } = [];

    /// <summary>
    /// A tag of health checks, such as <c>ready</c>. The node then runs those checks every two seconds, and is only offered while none is unhealthy.
    /// Default: null, which offers the node while its server listens.
    /// </summary>
    public string? HealthCheckTag { get; set; }

    /// <summary>
    /// How long a stopping node keeps serving after all members have seen it withdraw. Proxies need that time to apply the change. From zero to one
    /// minute. Default: 1 s.
    /// </summary>
    public TimeSpan DrainTime { get; set; } = TimeSpan.FromSeconds(1);
}
