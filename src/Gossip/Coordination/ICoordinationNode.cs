using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>The parts of a node that <see cref="GossipLocks"/> and <see cref="GossipStore"/> depend on.</summary>
internal interface ICoordinationNode
{
    GossipNodeState State { get; }

    Scheduler Scheduler { get; }

    /// <summary>Gets the locks and the store of the cluster. Starts the node of a host that has not started it yet.</summary>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    /// <exception cref="InvalidOperationException"><see cref="GossipOptions.Table"/> is null.</exception>
    ValueTask<ICoordination> GetCoordinationAsync(CancellationToken cancellationToken);

    /// <inheritdoc cref="ICoordination.ReadAsync"/>
    async ValueTask<CoordinationState> ReadAsync(CancellationToken cancellationToken) =>
        await (await GetCoordinationAsync(cancellationToken).ConfigureAwait(false)).ReadAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>Waits until the node has started and its view of the cluster satisfies a condition.</summary>
    /// <exception cref="GossipStateException">The node stopped first.</exception>
    Task<ClusterView> WaitForViewAsync(Func<ClusterView, bool> condition, CancellationToken cancellationToken);

    /// <summary>Reports an event to the node's event hooks.</summary>
    void Report(NodeEvent nodeEvent);
}
