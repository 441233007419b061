using System.Collections.Immutable;
using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;

namespace Gossip;

/// <summary>
/// Lets an operator recover the table when a majority of its voters is unreachable and will not come back. Recovery replaces the table with a successor: a
/// new table that starts from the latest surviving data. Thread-safe.
/// </summary>
/// <remarks>
/// <see cref="GossipNode.RecoverAsync"/> recovers the table and the lock store in one call. No operator is needed if the cluster can prove that the voters'
/// data is lost. It then recovers by itself; see docs/features/coordination.md.
/// </remarks>
public sealed class TableRecovery
{
    private readonly Func<CancellationToken, ValueTask<RegisterHost>> _getHost;

    internal TableRecovery(RegisterHost host)
        : this(_ => ValueTask.FromResult(host))
    {
    }

    /// <param name="getHost">Gets the register. Just after a restart, the node may still be opening it.</param>
    internal TableRecovery(Func<CancellationToken, ValueTask<RegisterHost>> getHost) => _getHost = getHost;

    /// <summary>
    /// Asks all reachable members for information about their copies of the table. This survey changes nothing, and shows which copy
    /// <see cref="RecoverAsync"/> would use.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait. The call takes a few seconds if members do not answer.</param>
    /// <returns>The copies, most recent first. <see cref="RecoverAsync"/> would use the first one.</returns>
    /// <exception cref="TableRecoveryException">This node knows no table, or another survey is running.</exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    internal async Task<ImmutableArray<TableStoreReport>> SurveyAsync(CancellationToken cancellationToken = default)
    {
        var host = await _getHost(cancellationToken).ConfigureAwait(false);
        return [.. (await host.Succession.SurveyAsync(recover: false, cancellationToken).ConfigureAwait(false)).Copies.Select(ToReport)];
    }

    /// <summary>
    /// Creates a successor of the table on this node, from the latest data that any reachable member has. <b>First stop the nodes that cannot be
    /// reached.</b> If they form a majority and keep running, the table splits into two histories, which never merge.
    /// </summary>
    /// <remarks>The table's version jumps by 2^20, so writes that are based on the old table fail.</remarks>
    /// <param name="cancellationToken">Cancels the wait. The successor may still be created.</param>
    /// <returns>The old table and its successor.</returns>
    /// <exception cref="TableRecoveryException">
    /// A majority is reachable, so there is nothing to recover. Also thrown if this node does not vote or knows no table, or if a survey or another recovery
    /// is in progress.
    /// </exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    public async Task<TableSuccession> RecoverAsync(CancellationToken cancellationToken = default)
    {
        var host = await _getHost(cancellationToken).ConfigureAwait(false);
        var next = host.Succession.NextSuccessionAsync(cancellationToken);
        _ = await host.Succession.SurveyAsync(recover: true, cancellationToken).ConfigureAwait(false);
        return await next.ConfigureAwait(false);
    }

    /// <summary>
    /// Waits until a successor replaces the table that this node uses. Changes that were acknowledged shortly before the table lost its majority may be
    /// missing from the successor. An application that cannot tolerate this can stop its host when the task completes.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The old table and its successor.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    public async Task<TableSuccession> NextSuccessionAsync(CancellationToken cancellationToken = default)
    {
        var host = await _getHost(cancellationToken).ConfigureAwait(false);
        return await host.Succession.NextSuccessionAsync(cancellationToken).ConfigureAwait(false);
    }

    private static TableStoreReport ToReport(RegisterCopy copy) => new(
        copy.From.Node,
        copy.Register.Epoch,
        copy.Position.Revision,
        copy.Accepted.IsNone ? "" : FormattableString.Invariant($"{copy.Accepted.Round}:{copy.Accepted.Proposer.ToKey()}"),
        copy.Position.Digest.ToString(),
        (int)Math.Min(copy.Height, int.MaxValue),
        copy.Age);
}

/// <summary>One member's copy of the table.</summary>
/// <param name="Node">The member.</param>
/// <param name="Epoch">The sequence number of the latest set of voters that the member knows, or 0 if the member has no copy.</param>
/// <param name="Revision">
/// The number of consensus decisions that the copy contains. Of two copies with the same epoch, the one with the higher revision is usually more recent.
/// </param>
/// <param name="Ballot">The consensus round (ballot) in which the member accepted the data. Empty if the member only read the data.</param>
/// <param name="Digest">A hash of the changes that produced the copy, as 32 hexadecimal digits. Members with the same copy have the same digest.</param>
/// <param name="Version">The highest version of the table that the member has seen.</param>
/// <param name="Age">The time since the member received the copy, or since the member restarted if that was later. The data itself can be older.</param>
internal sealed record TableStoreReport(NodeId Node, long Epoch, long Revision, string Ballot, string Digest, int Version, TimeSpan Age);

/// <summary>Identifies a table that lost its majority, and the successor that replaced it.</summary>
/// <param name="Table">The identifier of the lost table.</param>
/// <param name="Successor">The identifier of the successor table.</param>
/// <param name="Ordinal">The number of tables that preceded the successor.</param>
public sealed record TableSuccession(Guid Table, Guid Successor, int Ordinal);

/// <summary>The result of <see cref="GossipNode.RecoverAsync"/>.</summary>
/// <param name="Table">The old table and its successor. Null if the table worked.</param>
/// <param name="Coordination">The old lock store and its successor. Null if the lock store worked, or no node has used it.</param>
public sealed record RecoveryResult(TableSuccession? Table, TableSuccession? Coordination);

/// <summary>Thrown when the table or the lock store cannot be recovered, which leaves it unchanged. The message contains the reason.</summary>
public sealed class TableRecoveryException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public TableRecoveryException(string reason)
        : base($"Nothing was recovered: {reason}.") => Reason = reason;

    internal TableRecoveryException(TableSuccession table, Exception cause)
        : base($"The table was recovered as {table.Successor}, but the locks and the store were not: {ReasonOf(cause)}.", cause)
    {
        Table = table;
        Reason = ReasonOf(cause);
    }

    /// <summary>The table's successor, if <see cref="GossipNode.RecoverAsync"/> created one before it failed for the lock store. Otherwise null.</summary>
    public TableSuccession? Table
    {
        get => ExceptionText.Split(Get("")) is [var table, var successor, var ordinal, ..]
            ? new TableSuccession(new Guid(table), new Guid(successor), ExceptionText.ToNumber(ordinal))
            : null;
        private init => Set(value is null ? "" : ExceptionText.Join([value.Table.ToString(), value.Successor.ToString(), ExceptionText.Of(value.Ordinal)]));
    }

    private string Reason { get; }

    private static string ReasonOf(Exception cause) => (cause as TableRecoveryException)?.Reason ?? cause.Message.TrimEnd('.');
}

/// <summary>
/// Thrown when this node's table has no majority, and reachable members use a different table that has a majority. The two tables never merge, and
/// a retry does not help. Follow the message, and keep the data directory: it may have the only copy of some data.
/// </summary>
public sealed class TableSupersededException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public TableSupersededException(string message)
        : this(message, DataLossWarning.BeginAnew)
    {
    }

    internal TableSupersededException(string message, string remedy)
        : base($"{message} {remedy}".TrimEnd())
    {
    }
}
