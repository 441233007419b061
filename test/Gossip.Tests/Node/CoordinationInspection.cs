using Gossip.Coordination;

namespace Gossip.Tests.Node;

internal static class CoordinationInspection
{
    /// <summary>Reads the whole state. A node that does not vote must fetch it, so no public call does this.</summary>
    public static async ValueTask<CoordinationState> ReadAsync(this NodeCoordination coordination, CancellationToken cancellationToken) =>
        await coordination.FindHostAsync(cancellationToken) is { } host ? await host.ReadAsync(cancellationToken) : CoordinationState.Empty;
}
