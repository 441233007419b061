using System.Collections.Immutable;
using Gossip.Agreement;
using Gossip.Node;

namespace Gossip;

/// <summary>Continues the table when a majority of its voters cannot be reached and will not come back. For operators. May be called from any thread.</summary>
/// <remarks>When the loss of the voters is proven, the cluster recovers by itself; see docs/table.md.</remarks>
public sealed class TableRecovery
{
    private readonly AgreementHost _host;

    internal TableRecovery(AgreementHost host) => _host = host;

    /// <summary>
    /// Asks all reachable members for information about their copies of the table. It changes nothing, and shows which copy
    /// <see cref="RecoverAsync"/> would use.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait. The call takes a few seconds when members do not answer.</param>
    /// <returns>The copies, the latest first. <see cref="RecoverAsync"/> would continue with the first one.</returns>
    /// <exception cref="TableRecoveryException">This node knows no table, or another survey is running.</exception>
    /// <exception cref="GossipStateException">The node does not run.</exception>
    public async Task<ImmutableArray<TableStoreReport>> SurveyAsync(CancellationToken cancellationToken = default) =>
        [.. (await _host.SurveyAsync(recovers: false, cancellationToken).ConfigureAwait(false)).Told.Select(Report)];

    /// <summary>
    /// Creates a successor of the table on this node, from the latest data that any reachable member has. <b>First stop the nodes that cannot be
    /// reached.</b> If they are a majority and continue, the table has two histories, which never merge.
    /// </summary>
    /// <remarks>The version jumps by 2^20, so writes that are based on the old table fail.</remarks>
    /// <param name="cancellationToken">Cancels the wait. The successor may still be created.</param>
    /// <returns>The old table and its successor.</returns>
    /// <exception cref="TableRecoveryException">
    /// A majority can be reached, so there is nothing to recover. Or this node does not vote, or knows no table.
    /// </exception>
    /// <exception cref="GossipStateException">The node does not run.</exception>
    public async Task<TableSuccession> RecoverAsync(CancellationToken cancellationToken = default)
    {
        var next = _host.NextSuccessionAsync(cancellationToken);
        _ = await _host.SurveyAsync(recovers: true, cancellationToken).ConfigureAwait(false);
        return await next.ConfigureAwait(false);
    }

    /// <summary>
    /// Waits until a successor replaces the table that this node uses. Changes that were acknowledged shortly before may then be missing.
    /// An application that must not continue after that can stop its host.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The old table and its successor.</returns>
    /// <exception cref="GossipStateException">The node does not run.</exception>
    public Task<TableSuccession> NextSuccessionAsync(CancellationToken cancellationToken = default) => _host.NextSuccessionAsync(cancellationToken);

    private static TableStoreReport Report(RegisterCopy reported) => new(
        reported.From.Node,
        reported.Register.Epoch,
        reported.Position.Revision,
        reported.Accepted.IsNone ? "" : reported.Accepted.ToString(),
        reported.Position.Digest.ToString(),
        (int)Math.Min(reported.Height, int.MaxValue),
        reported.Age);
}

/// <summary>One member's copy of the table.</summary>
/// <param name="Node">The member.</param>
/// <param name="Epoch">The number of the latest group of voters that the member knows; 0 when it has no copy.</param>
/// <param name="Revision">
/// The number of decisions in the copy. Of two copies with the same epoch, the one with the higher number is usually later.
/// </param>
/// <param name="Ballot">The attempt in which the member accepted the data; empty when it only read them.</param>
/// <param name="Digest">32 hexadecimal digits, equal for members with equal data.</param>
/// <param name="Version">The highest version of the table that the member has seen.</param>
/// <param name="Age">The time since the member got the copy, or since its restart. The copy can be older.</param>
public sealed record TableStoreReport(NodeId Node, long Epoch, long Revision, string Ballot, string Digest, int Version, TimeSpan Age);

/// <summary>A successor replaced a table after losses.</summary>
/// <param name="Table">The identifier of the lost table.</param>
/// <param name="Successor">The identifier of the table that continues.</param>
/// <param name="Ordinal">The number of tables before the successor.</param>
public sealed record TableSuccession(Guid Table, Guid Successor, int Ordinal);

/// <summary>The table was not recovered, and nothing was changed. The message contains the reason.</summary>
public sealed class TableRecoveryException : GossipException
{
    internal TableRecoveryException(string reason)
        : base($"Nothing was recovered: {reason}.")
    {
    }
}

/// <summary>
/// Thrown when this node's table has no majority, and reachable members use a different successor table that has a majority. The two never merge, and a
/// retry does not help. Stop this node, remove its data directory, and start it again.
/// </summary>
public sealed class TableSupersededException : GossipException
{
    internal TableSupersededException(string message)
        : base($"{message} Stop this node, remove its data directory, and start it again.")
    {
    }
}
