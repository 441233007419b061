using Microsoft.Extensions.Logging;

namespace Gossip.Caching;

/// <summary>
/// Carries this node's writes over when its cache has yielded to another one. A value that only this side wrote is stored there. Any other key is removed,
/// because its value may be built on one that the other side has replaced, as a session is after a sign-out.
/// </summary>
internal sealed class SplitMerger(SeatKeeper keeper, EntryTable entries, ClusterCache cache, ILogger logger)
{
    private const int KeysAtOnce = 64;

    /// <summary>A new table ends an attempt, and a partition moves in three tables.</summary>
    private const int MaxAttempts = 4;

    private int SeatsLost => keeper.Ask(static roster => roster.SeatsLost);

    public async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            var changed = keeper.Changed;
            if (entries.TakeLeftovers() is { Items: not [] } leftovers)
            {
                await MergeAsync(leftovers, stopping).ConfigureAwait(false);
            }

            await changed.WaitAsync(stopping).ConfigureAwait(false);
        }
    }

    private static bool HasLocalCopies(CacheItem item) => item.Key[0] is KeySpace.Hybrid or KeySpace.HybridTag;

    private async Task MergeAsync(Leftovers leftovers, CancellationToken stopping)
    {
        var kept = 0;
        var conflicts = 0;
        var removals = 0;
        var seatsLost = SeatsLost;
        var options = new ParallelOptions { MaxDegreeOfParallelism = KeysAtOnce, CancellationToken = stopping };

        // Removals come first, because a sign-out is more urgent than a cart.
        var merging = Parallel.ForEachAsync(leftovers.Items.OrderBy(static item => item.Value is not null), options, async (item, token) =>
        {
            if (item.Value is not null && await TryKeepAsync(item, leftovers.Origin, seatsLost, token).ConfigureAwait(false))
            {
                Interlocked.Increment(ref kept);
                return;
            }

            await cache.WriteAsync(CacheItem.Removal(item.Key), HasLocalCopies(item), token).ConfigureAwait(false);
            if (item.Value is null)
            {
                Interlocked.Increment(ref removals);
            }
            else
            {
                Interlocked.Increment(ref conflicts);
            }
        });
        await merging.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        logger.Merged(conflicts > 0 ? LogLevel.Warning : LogLevel.Information, kept, conflicts, removals);
        if (!leftovers.IsWhole || !merging.IsCompletedSuccessfully)
        {
            logger.NotReconciled(merging.Exception?.InnerException);
        }
    }

    private async Task<bool> TryKeepAsync(CacheItem item, ulong origin, int seatsLost, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var mark = await cache.MarkAsync(item, cancellationToken).ConfigureAwait(false);

            // Caches of different origins never had a value in common, so they need no witness.
            var isNew = mark.Link.Table.Origin != origin && Array.TrueForAll(mark.Pasts, static past => past == Past.Unknown);

            // The owners recall only a node's latest departure.
            if (SeatsLost != seatsLost)
            {
                return false;
            }

            var isOnlyWrittenHere = !mark.Pasts.Contains(Past.Written) && (isNew || mark.Pasts.Contains(Past.Unchanged));
            if (!isOnlyWrittenHere)
            {
                return false;
            }

            if (await cache.TryFillAsync(item, mark, HasLocalCopies(item), cancellationToken).ConfigureAwait(false))
            {
                return true;
            }
        }

        return false;
    }
}
