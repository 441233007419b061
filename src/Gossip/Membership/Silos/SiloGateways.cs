using System.Net;
using Gossip.Runtime;

namespace Gossip.Silos;

/// <summary>Spreads the endpoint of a silo's gateway. Another provider's list of gateways does not say to which silo each belongs.</summary>
internal static class SiloGateways
{
    private const string Key = "gateway";

    /// <summary>Gets the gateway of a member's silo, or null if it has announced none.</summary>
    public static IPEndPoint? Read(ClusterMember member) =>
        member.SystemMetadata.TryGet(Key, out string? text) && IPEndPoint.TryParse(text.AsSpan(), out var gateway) ? gateway : null;

    /// <summary>Gossips the gateway of this node's silo.</summary>
    /// <exception cref="GossipException">The node is not running, or its metadata is full.</exception>
    public static Task AnnounceAsync(INodeContext node, IPEndPoint gateway, CancellationToken cancellationToken) =>
        node.AnnounceAsync(Key, gateway.ToString(), cancellationToken);
}
