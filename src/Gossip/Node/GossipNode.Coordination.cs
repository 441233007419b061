using Gossip.Coordination;

namespace Gossip;

/// <content>The locks and the store, and the state of their voters.</content>
public sealed partial class GossipNode : ICoordinationNode
{
    /// <summary>Gets the locks that all nodes share, and leader election. See <see cref="GossipOptions.Table"/>.</summary>
    public GossipLocks Locks { get; }

    /// <summary>Gets the small key-value store that all nodes share. See <see cref="GossipOptions.Table"/>.</summary>
    public GossipStore Store { get; }

    ICoordination ICoordinationNode.Coordination => Coordination;

    Task<ClusterView> ICoordinationNode.WaitForViewAsync(Func<ClusterView, bool> condition, CancellationToken cancellationToken) =>
        WaitForViewAsync(view => view.Version > 0 && condition(view), cancellationToken); // skips view 0, when the table is not open yet

    void ICoordinationNode.Report(NodeEvent happened) => Hooks.Publish(happened);

    /// <summary>The locks and the store of the cluster. The first use by any node creates the register that holds them.</summary>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    internal ICoordination Coordination => Runtime.Coordination ?? throw NoTable();

    /// <summary>Gets the recovery of the lock store, for operators. It makes locks and store usable again when too many of their voters are lost.</summary>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    /// <exception cref="InvalidOperationException">The node has no table, or takes no part in locks and store.</exception>
    public TableRecovery CoordinationRecovery => new(Runtime.Coordination is not { } coordination ? throw NoTable() : coordination.Host?.Agreement
        ?? throw new InvalidOperationException("This node takes no part in locks and store, so it has nothing to recover. Call this on a node that has used them."));

    /// <summary>
    /// Gets this node's knowledge of the voters for locks and store, without a request to other nodes. These voters are separate from those of the
    /// table, see <see cref="GetTableStatusAsync"/>.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>
    /// The status. Null while this node takes no part in locks and store: no node has used them yet, or this node cannot vote and has not used them
    /// itself.
    /// </returns>
    /// <exception cref="GossipStateException">The node does not run.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    public async Task<TableStatus?> GetCoordinationStatusAsync(CancellationToken cancellationToken = default)
    {
        var coordination = Active(nameof(GetCoordinationStatusAsync)).Coordination ?? throw NoTable();
        return coordination.Host is { } host ? await host.Agreement.GetStatusAsync(cancellationToken).ConfigureAwait(false) : null;
    }
}
