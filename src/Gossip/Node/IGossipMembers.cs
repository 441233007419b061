namespace Gossip;

/// <summary>The members of the cluster as this node sees them, and the tags and metadata of this node. Thread-safe.</summary>
public interface IGossipMembers
{
    /// <summary>Gets the identity of the node, which stays the same across restarts.</summary>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    NodeId Id { get; }

    /// <summary>Gets the name of the cluster; see <see cref="GossipOptions.ClusterName"/>.</summary>
    string ClusterName { get; }

    /// <summary>Gets a snapshot of all members as this node currently knows them. It is empty until the node starts.</summary>
    ClusterView View { get; }

    /// <summary>
    /// Enumerates membership changes until the node stops. The enumeration begins with an <see cref="ClusterChangeKind.Added"/> change for each known member.
    /// This is the usual way to watch the members.
    /// </summary>
    /// <remarks>
    /// For a slow reader, several changes of one member are combined into one. Tags and metadata of a new member can arrive a moment later, as an update.
    /// If the node has not started yet, the enumeration waits for it to start.
    /// </remarks>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>The changes.</returns>
    IAsyncEnumerable<ClusterChange> WatchAsync(CancellationToken cancellationToken = default);

    /// <summary>Gets a snapshot of the clients that are connected to this node, ordered by id. A client can be connected to several members.</summary>
    /// <remarks>
    /// A client is listed a moment after it joins through this node or first sends to it. It is removed when its connection closes, or when it stops
    /// answering. To send to the clients of all members, use <see cref="Target.Clients"/>.
    /// </remarks>
    IReadOnlyList<ConnectedClient> Clients { get; }

    /// <summary>
    /// Enumerates the changes of <see cref="Clients"/> until the node stops. The enumeration begins with an <see cref="ClusterChangeKind.Added"/> change for
    /// each connected client.
    /// </summary>
    /// <remarks>A slow reader misses a client that came and went. A client with a new generation is removed and added.</remarks>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <returns>The changes.</returns>
    IAsyncEnumerable<ClientChanged> WatchClientsAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits until the cluster has at least the given number of present members, including this node. It can be called before the node starts.
    /// </summary>
    /// <param name="count">The number of members. See <see cref="ClusterView.Present"/>.</param>
    /// <param name="cancellationToken">Cancels the wait, which has no timeout.</param>
    /// <returns>The first view with at least that many members.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="count"/> is less than 1.</exception>
    /// <exception cref="GossipStateException">The node stopped before the wait was over.</exception>
    Task<ClusterView> WaitForMembersAsync(int count, CancellationToken cancellationToken = default);

    /// <summary>Waits until the node's view satisfies a condition, for example that two members have a tag. It can be called before the node starts.</summary>
    /// <param name="condition">Checks a view. It is called for the current view, and then whenever the view changes.</param>
    /// <param name="cancellationToken">Cancels the wait, which has no timeout.</param>
    /// <returns>The first view that satisfies the condition.</returns>
    /// <exception cref="GossipStateException">The node stopped before the wait was over.</exception>
    Task<ClusterView> WaitForViewAsync(Func<ClusterView, bool> condition, CancellationToken cancellationToken = default);

    /// <summary>Changes the node's own tags and metadata atomically. Only the changes are sent to other nodes.</summary>
    /// <param name="change">A delegate that specifies the changes.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the change.</param>
    /// <returns>A task that completes when <see cref="View"/> contains the change. Other nodes receive it soon after.</returns>
    /// <exception cref="MetadataLimitException">The change would exceed a limit. Nothing was changed.</exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    Task UpdateAsync(Action<NodeUpdate> change, CancellationToken cancellationToken = default);

    /// <summary>Asks a member to leave the cluster. Unless it is this node, the member must set <see cref="GossipOptions.AllowLeaveRequests"/>.</summary>
    /// <remarks>
    /// A member in a host, such as a silo, stops that host as on Ctrl+C. Any other member calls <see cref="GossipNode.LeaveAsync"/>, and keeps running.
    /// </remarks>
    /// <param name="member">The member.</param>
    /// <param name="cancellationToken">Cancels the wait. The member may still leave.</param>
    /// <returns>A task that completes when the member has agreed, or is already leaving. <see cref="View"/> shows when it has left.</returns>
    /// <exception cref="RequestException">The member does not allow it, or cannot be reached.</exception>
    /// <exception cref="GossipStateException">This node is not running.</exception>
    Task RequestLeaveAsync(NodeId member, CancellationToken cancellationToken = default);

    /// <summary>Sets one of the node's own metadata values.</summary>
    /// <inheritdoc cref="UpdateAsync(Action{NodeUpdate}, CancellationToken)" path="/exception"/>
    /// <param name="key">The key: 1 to 256 bytes, case-sensitive.</param>
    /// <param name="value">The value.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the change.</param>
    /// <returns>A task that completes when <see cref="View"/> contains the change.</returns>
    Task SetMetadataAsync(string key, MetadataValue value, CancellationToken cancellationToken = default);

    /// <summary>Deletes one of the node's own metadata values.</summary>
    /// <inheritdoc cref="UpdateAsync(Action{NodeUpdate}, CancellationToken)" path="/exception"/>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the change.</param>
    /// <returns>A task that completes when <see cref="View"/> contains the change.</returns>
    Task DeleteMetadataAsync(string key, CancellationToken cancellationToken = default);

    /// <summary>Adds a tag to the node.</summary>
    /// <inheritdoc cref="UpdateAsync(Action{NodeUpdate}, CancellationToken)" path="/exception"/>
    /// <param name="tag">The tag: 1 to 256 bytes, case-sensitive.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the change.</param>
    /// <returns>A task that completes when <see cref="View"/> contains the change.</returns>
    Task AddTagAsync(string tag, CancellationToken cancellationToken = default);

    /// <summary>Removes a tag from the node.</summary>
    /// <inheritdoc cref="UpdateAsync(Action{NodeUpdate}, CancellationToken)" path="/exception"/>
    /// <param name="tag">The tag.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the change.</param>
    /// <returns>A task that completes when <see cref="View"/> contains the change.</returns>
    Task RemoveTagAsync(string tag, CancellationToken cancellationToken = default);
}
