using System.Runtime.CompilerServices;
using Gossip.Runtime;

namespace Gossip.Coordination;

/// <summary>Gets the locks and the store of a node, which exist only from its start. Starts the node of a host that has not started it yet.</summary>
/// <exception cref="GossipStateException">The node was not started.</exception>
/// <exception cref="InvalidOperationException">The node has no table.</exception>
internal delegate ValueTask<ICoordination> CoordinationSource(CancellationToken cancellationToken);

internal static class CoordinationSourceExtensions
{
    /// <inheritdoc cref="ICoordinationReader.ReadAsync"/>
    public static async ValueTask<StoreQueryResult> ReadAsync(this CoordinationSource source, StoreQuery question, CancellationToken cancellationToken) =>
        await (await source(cancellationToken).ConfigureAwait(false)).ReadAsync(question, cancellationToken).ConfigureAwait(false);

    /// <inheritdoc cref="PagedReads.ReadAllAsync"/>
    public static async ValueTask<StoreQueryResult> ReadAllAsync(this CoordinationSource source, StoreQuery question, CancellationToken cancellationToken) =>
        await (await source(cancellationToken).ConfigureAwait(false)).ReadAllAsync(question, cancellationToken).ConfigureAwait(false);

    /// <summary>Waits until the node has started, and its view satisfies a condition. Skips the first view, which exists before the table is open.</summary>
    public static Task<ClusterView> WaitUntilStartedAsync(this INodeContext node, Func<ClusterView, bool> condition, CancellationToken cancellationToken) =>
        node.Views.WaitForAsync(view => view.Version > 0 && condition(view), cancellationToken);

    /// <summary>Watches as <see cref="ICoordination.WatchAsync"/> does, but can begin before the node has started.</summary>
    public static async IAsyncEnumerable<StoreQueryResult> WatchAsync(
        this CoordinationSource source, INodeContext node, Func<StoreQuery> ask, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await node.WaitUntilStartedAsync(static _ => true, cancellationToken).ConfigureAwait(false);
        var coordination = await source(cancellationToken).ConfigureAwait(false);
        await foreach (var answer in coordination.WatchAsync(ask, cancellationToken).ConfigureAwait(false))
        {
            yield return answer;
        }
    }
}
