using System.Runtime.CompilerServices;
using Gossip.Runtime;

namespace Gossip.Coordination;

/// <summary>Gets the locks and the store of a node, which exist only from its start. Starts the node of a host that has not started it yet.</summary>
/// <exception cref="GossipStateException">The node was not started.</exception>
/// <exception cref="InvalidOperationException">The node has no table.</exception>
internal delegate ValueTask<ICoordination> CoordinationSource(CancellationToken cancellationToken);

internal static class CoordinationSourceExtensions
{
    /// <summary>The delay before retrying a read that no majority of the voters answered.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    /// <inheritdoc cref="ICoordination.ReadAsync"/>
    public static async ValueTask<CoordinationState> ReadAsync(this CoordinationSource source, CancellationToken cancellationToken) =>
        await (await source(cancellationToken).ConfigureAwait(false)).ReadAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>Waits until the node has started, and its view satisfies a condition. Skips the first view, which exists before the table is open.</summary>
    public static Task<ClusterView> WaitUntilStartedAsync(this INodeContext node, Func<ClusterView, bool> condition, CancellationToken cancellationToken) =>
        node.Views.WaitForAsync(view => view.Version > 0 && condition(view), cancellationToken);

    /// <summary>
    /// Returns the state as soon as it can be read, and then each new state that the node learns of. A watch can begin before the node has started, and before
    /// the cluster has any voters.
    /// </summary>
    public static async IAsyncEnumerable<CoordinationState> WatchAsync(
        this CoordinationSource source, INodeContext node, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await node.WaitUntilStartedAsync(static _ => true, cancellationToken).ConfigureAwait(false);
        while (!await IsAvailableAsync(source, cancellationToken).ConfigureAwait(false))
        {
            await Task.Delay(RetryDelay, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }

        var coordination = await source(cancellationToken).ConfigureAwait(false);
        await foreach (var state in coordination.WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            yield return state;
        }
    }

    private static async ValueTask<bool> IsAvailableAsync(CoordinationSource source, CancellationToken cancellationToken)
    {
        try
        {
            await source.ReadAsync(cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (CoordinationUnavailableException)
        {
            return false;
        }
    }
}
