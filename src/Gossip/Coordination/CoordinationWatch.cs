using System.Runtime.CompilerServices;

namespace Gossip.Coordination;

/// <summary>Watches the state of the locks and the store. A watch can begin before the node has started, and before the cluster has any voters.</summary>
internal static class CoordinationWatch
{
    /// <summary>The delay before retrying a read that no majority of the voters answered.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns the state as soon as it can be read, and then each new state that the node learns of.</summary>
    public static async IAsyncEnumerable<CoordinationState> WatchAsync(
        this ICoordinationNode node, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await node.WaitForViewAsync(static _ => true, cancellationToken).ConfigureAwait(false);
        while (!await IsAvailableAsync(node, cancellationToken).ConfigureAwait(false))
        {
            await Task.Delay(RetryDelay, TimeProvider.System, cancellationToken).ConfigureAwait(false);
        }

        var coordination = await node.GetCoordinationAsync(cancellationToken).ConfigureAwait(false);
        await foreach (var state in coordination.WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            yield return state;
        }
    }

    private static async ValueTask<bool> IsAvailableAsync(ICoordinationNode node, CancellationToken cancellationToken)
    {
        try
        {
            await node.ReadAsync(cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (CoordinationUnavailableException)
        {
            return false;
        }
    }
}
