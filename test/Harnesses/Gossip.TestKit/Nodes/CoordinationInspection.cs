using Gossip.Coordination;

namespace Gossip.Tests.Node;

internal static class CoordinationInspection
{
    /// <summary>Reads the whole state. A node that does not vote must fetch it, so no public call does this.</summary>
    public static async ValueTask<CoordinationState> ReadCoordinationAsync(this GossipNode node, CancellationToken cancellationToken) =>
        await node.Coordination.FindHostAsync(cancellationToken) is { } host
            ? (CoordinationState)(await host.Register.ReadAsync(node.Options.Table!.OperationTimeout, cancellationToken)).State
            : CoordinationState.Empty;
}
