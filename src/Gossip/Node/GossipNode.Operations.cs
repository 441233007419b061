using Gossip.Operations;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip;

/// <content>Questions and requests that operators send to members.</content>
public sealed partial class GossipNode
{
    private volatile bool _isHostAskedToStop;

    /// <summary>The names of the other cluster in the latest refused join, or null. Orleans.Gossip.Testcontainers takes its client's ids from them.</summary>
    internal (string ClusterName, string ServiceId)? OtherCluster => RuntimeOrNull?.OtherNames is { } names ? (names.ClusterName, names.ServiceId) : null;

    /// <summary>Signals the node's host to stop. Null for a node without a host.</summary>
    internal Action? StopHost { get; init; }

    /// <summary>Fires when all services of the node's host have started. Null for a node without a host.</summary>
    internal CancellationToken? HostStarted { get; init; }

    /// <summary>Gets the problems that the library's health checks report in the node's host. Null for a node without a host.</summary>
    internal Func<CancellationToken, Task<string>>? DescribeHostHealth { get; init; }

    private bool IsHostStarting => HostStarted is { IsCancellationRequested: false };

    /// <summary>The host's <see cref="RuntimeCallbacks.OtherNamesSeen"/>. Set before the node starts.</summary>
    internal Action<NodeEndpoint, ClusterNames>? OtherNamesSeen { get; set; }

    /// <summary>Whether a request to leave has signalled the host. A host that was started without waiting for that signal keeps running.</summary>
    internal bool IsHostAskedToStop => _isHostAskedToStop;

    internal BacklogRequests BacklogRequests { get; }

    /// <summary>
    /// Declares for the whole cluster that a dead member will not come back. Other members stop contacting it and omit it from their views. If the member
    /// is in fact still running, it rejoins with its next message.
    /// </summary>
    /// <param name="id">The member.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>True if the member was known and was either dead or had left.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    /// <remarks>
    /// A client asks the members. If none answers, or none has <see cref="GossipOptions.AllowUpdates"/>, the client changes only its own view, and logs a
    /// warning. <see cref="RequestForgetAsync"/> throws instead.
    /// </remarks>
    public Task<bool> ForgetAsync(NodeId id, CancellationToken cancellationToken = default) => _removals.ForgetAsync(id, cancellationToken);

    /// <summary>Removes a dead member as <see cref="ForgetAsync"/> does, but never from a client's view alone.</summary>
    /// <inheritdoc cref="ForgetAsync" path="/param|/returns"/>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    /// <exception cref="RequestException">
    /// This node is a client, which must ask the members, and none of them answered, or none has <see cref="GossipOptions.AllowUpdates"/>.
    /// </exception>
    public Task<bool> RequestForgetAsync(NodeId id, CancellationToken cancellationToken = default) => _removals.RequestForgetAsync(id, cancellationToken);

    /// <inheritdoc/>
    public Task RequestLeaveAsync(NodeId member, CancellationToken cancellationToken = default) => _leaveRequests.RequestLeaveAsync(member, cancellationToken);

    /// <summary>
    /// Explains why a member has its state in this node's view. A client does not probe members itself, so it asks a member for the explanation.
    /// </summary>
    /// <param name="id">The member.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The explanation, or null when the member is unknown.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    public Task<Explanation?> ExplainAsync(NodeId id, CancellationToken cancellationToken = default) => _explanations.ExplainAsync(id, cancellationToken);

    /// <summary>Checks whether a member that refuses connections may be running behind a firewall. The call sends nothing.</summary>
    /// <param name="member">The member's process.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>
    /// True if the process has a connection to this node or has recently answered despite a refusal, or if that held when it was declared dead.
    /// False does not prove that it has ended.
    /// </returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    public Task<bool> HasSignOfLifeAsync(NodeInstance member, CancellationToken cancellationToken = default) =>
        _explanations.HasSignOfLifeAsync(member, cancellationToken);

    /// <summary>Gets the current activity of a member or of this node: its messages, handlers, health score and latest probe.</summary>
    /// <param name="id">The member.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <returns>The activity. Null if the member did not answer within 2 seconds, or runs a library version that does not support this request.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    internal Task<NodeActivity?> GetActivityAsync(NodeId id, CancellationToken cancellationToken = default) =>
        _activities.GetActivityAsync(id, cancellationToken);

    /// <summary>Gets a member's problems for <c>gossip doctor</c>, such as the reasons for which this library's health checks are not Healthy.</summary>
    /// <param name="id">The member.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <returns>The text, which is empty if there are none. Null if the member did not answer.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    internal Task<string?> GetHealthProblemsAsync(NodeId id, CancellationToken cancellationToken = default) =>
        _healthReports.GetHealthProblemsAsync(id, cancellationToken);

    /// <summary>Asks all silos that deliver the events of Orleans streams.</summary>
    internal Task<BacklogReply> AskStreamReadersAsync(BacklogRequest request, TimeSpan timeout, CancellationToken cancellationToken) =>
        BacklogRequests.AskAsync(Silos.StreamReaderMetadata.List(View), request, timeout, cancellationToken);

    /// <summary>Atomically changes the tags and metadata of any member that allows it (see <see cref="GossipOptions.AllowUpdates"/>).</summary>
    /// <param name="member">The member to change. This node can always change itself.</param>
    /// <param name="change">A delegate that specifies the changes.</param>
    /// <param name="cancellationToken">Cancels the wait. The member may still make the change.</param>
    /// <returns>A task that completes when the member has made the change. Other nodes receive it soon after.</returns>
    /// <exception cref="RequestException">
    /// The member does not allow updates or did not answer, or the change would exceed one of the member's limits.
    /// </exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    public async Task UpdateAsync(NodeId member, Action<NodeUpdate> change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        var update = new NodeUpdate();
        change(update);
        await _updates.UpdateAsync(member, update, cancellationToken).ConfigureAwait(false);
    }

    private async Task<string> DescribeProblemsAsync(CancellationToken cancellationToken)
    {
        var describeHealth = DescribeHostHealth ?? DescribeTableProblemsAsync;
        var health = await describeHealth(cancellationToken).ConfigureAwait(false);
        var zones = _parts?.SeedMajorityMonitor is { } watch ? await watch.DescribeAsync(cancellationToken).ConfigureAwait(false) : null;
        return $"{health} {zones}".Trim();
    }

    /// <summary>Leaves at a node's request. A hosted application stops as a whole, because its services and its silo cannot work without the node.</summary>
    private void BeginRequestedLeave()
    {
        _isHostAskedToStop = StopHost is not null;
        _ = Task.Run(async () =>
        {
            try
            {
                StopHost?.Invoke();
                await (StopHost is null ? LeaveAsync() : Task.CompletedTask).ConfigureAwait(false);
            }
            catch (GossipStateException)
            {
                // The node has already left or stopped.
            }
            catch (Exception e)
            {
                GossipLog.RequestedLeaveFailed(Logger, e);
            }
        });
    }
}
