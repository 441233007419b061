using Gossip.Coordination;

namespace Gossip;

/// <content>
/// The distributed locks and the key-value store. Both are kept in the lock store, which is replicated by consensus. Its voters are the members that take
/// part in the consensus.
/// </content>
public sealed partial class GossipNode
{
    /// <summary>Gets the cluster's distributed locks and leader elections. They require <see cref="GossipOptions.Table"/>.</summary>
    public GossipLocks Locks { get; }

    /// <summary>Gets the small key-value store that all nodes share. It requires <see cref="GossipOptions.Table"/>.</summary>
    public GossipStore Store { get; }

    /// <summary>Starts the node on behalf of its host, if it is used before the host has done so. Null for a node without a host.</summary>
    internal Func<CancellationToken, Task>? StartOnDemand { get; init; }

    /// <summary>The locks and the store, or null if the node has no table or has not started.</summary>
    internal NodeCoordination? CoordinationOrNull => _parts?.Coordination;

    /// <summary>The cluster's locks and key-value store. The first use by any node creates the lock store that holds them.</summary>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    internal NodeCoordination Coordination => GetParts().Coordination ?? throw CreateNoTableException();

    /// <summary>
    /// Gets the operator functions that make <see cref="Locks"/> and <see cref="Store"/> usable again after a majority of their voters is lost.
    /// <see cref="RecoverAsync"/> recovers them together with the table.
    /// </summary>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    /// <exception cref="InvalidOperationException">The node has no table, or does not take part in the lock store.</exception>
    public TableRecovery CoordinationRecovery
    {
        get
        {
            var coordination = Coordination;
            return coordination.IsKnown
                ? new(async token => (await coordination.FindHostAsync(token).ConfigureAwait(false) ?? throw CreateNoPartException()).Register)
                : throw CreateNoPartException();

            static InvalidOperationException CreateNoPartException() =>
                new("This node has no copy of the store, so it has nothing to recover. Call this on a node that has used Locks or Store.");
        }
    }

    /// <summary>
    /// Gets the status of the voters for <see cref="Locks"/> and <see cref="Store"/> as this node knows it, without contacting other nodes. They are the nodes
    /// that vote on the table, but their votes are separate; see <see cref="GetTableStatusAsync"/>.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The status. Null if no node has used the locks or the store yet.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    public async Task<TableStatus?> GetCoordinationStatusAsync(CancellationToken cancellationToken = default)
    {
        _context.GetRunningRuntime(nameof(GetCoordinationStatusAsync));
        return await Coordination.GetStatusAsync(cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<ICoordination> GetCoordinationAsync(CancellationToken cancellationToken)
    {
        if (State is GossipNodeState.Created or GossipNodeState.Starting && StartOnDemand is not null)
        {
            await (_options.Table is null ? throw CreateNoTableException() : StartOnDemand(cancellationToken)).ConfigureAwait(false);
        }

        return Coordination;
    }
}
