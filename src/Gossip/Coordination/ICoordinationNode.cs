namespace Gossip.Coordination;

/// <summary>The parts of a node that <see cref="GossipLocks"/> and <see cref="GossipStore"/> depend on.</summary>
internal interface ICoordinationNode
{
    /// <summary>The locks and the store of the cluster.</summary>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    /// <exception cref="InvalidOperationException"><see cref="GossipOptions.Table"/> is null.</exception>
    ICoordination Coordination { get; }

    /// <summary>Waits until the node has started and its view of the cluster satisfies a condition.</summary>
    /// <exception cref="GossipStateException">The node stopped first.</exception>
    Task<ClusterView> WaitForViewAsync(Func<ClusterView, bool> condition, CancellationToken cancellationToken);

    /// <summary>Reports an event to the node's event hooks.</summary>
    void Report(NodeEvent nodeEvent);
}
