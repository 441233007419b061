using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Makes joining silos take turns at the membership table. A joining silo reads the table and then writes to it. When several silos do that at once,
/// only one write succeeds, and the other silos back off for seconds. So a joining silo waits for its turn before each read. The turn ends with the
/// silo's write, or after a timeout. An active silo does not take turns.
/// </summary>
internal sealed class JoinTurn
{
    private IAsyncDisposable? _turn;
    private volatile bool _isJoining = true;

    /// <summary>Waits for a turn if the silo is still joining. Call it before reading the table.</summary>
    public async ValueTask TakeAsync(ITableClient table, CancellationToken cancellationToken)
    {
        if (_isJoining)
        {
            await EndAsync().ConfigureAwait(false);
            await ReplaceTurnAsync(await table.TakeTurnAsync(cancellationToken).ConfigureAwait(false)).ConfigureAwait(false);
        }
    }

    /// <summary>Ends the turn after the write.</summary>
    /// <param name="hasJoined">Whether the silo is active now, and needs no further turns.</param>
    public ValueTask EndAsync(bool hasJoined = false)
    {
        _isJoining &= !hasJoined;
        return ReplaceTurnAsync(null);
    }

    private ValueTask ReplaceTurnAsync(IAsyncDisposable? turn) =>
        Interlocked.Exchange(ref _turn, turn) is { } previous ? previous.DisposeAsync() : ValueTask.CompletedTask;
}
