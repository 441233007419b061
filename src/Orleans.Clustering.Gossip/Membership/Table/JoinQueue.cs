using Gossip;
using Gossip.Silos;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Makes joining silos take turns at the membership table. A joining silo reads the table and then writes to it. When several silos do that at once,
/// only one write succeeds, and the other silos back off for seconds. So a joining silo waits for its turn before each read. The turn ends with the
/// silo's write, or after a timeout. An active silo does not take turns.
/// </summary>
/// <remarks>A turn costs a round trip, so a silo takes none until it has seen another silo start, or a write of its own fail.</remarks>
internal sealed class JoinQueue
{
    private IAsyncDisposable? _turn;
    private volatile bool _isJoining = true;
    private volatile bool _isContended;

    /// <summary>Waits for a turn if the silo needs one. Call it before reading the table.</summary>
    public async ValueTask TakeAsync(ITableClient table, ClusterView view, CancellationToken cancellationToken)
    {
        if (!_isJoining)
        {
            return;
        }

        if (_isContended || view.Present.Any(MayBeJoining))
        {
            _isContended = true;
            await ReplaceTurnAsync(null).ConfigureAwait(false);
            var turn = await table.TakeTurnAsync(cancellationToken).ConfigureAwait(false);
            await ReplaceTurnAsync(turn).ConfigureAwait(false);
        }
    }

    /// <summary>Ends the turn after a write of the silo's own row.</summary>
    public ValueTask EndAsync(SiloStatus status, bool succeeded)
    {
        if (!succeeded)
        {
            _isContended = true;
        }
        else if (status == SiloStatus.Active)
        {
            _isJoining = false;
        }

        return ReplaceTurnAsync(null);
    }

    private static bool MayBeJoining(global::Gossip.ClusterMember member) =>
        !member.IsLocal && (SiloMetadata.IsStarting(member) || MessageHostLink.LacksMetadata(member));

    private ValueTask ReplaceTurnAsync(IAsyncDisposable? turn) =>
        Interlocked.Exchange(ref _turn, turn) is { } previous ? previous.DisposeAsync() : ValueTask.CompletedTask;
}
