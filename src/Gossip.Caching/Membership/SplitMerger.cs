using Microsoft.Extensions.Logging;

namespace Gossip.Caching;

/// <summary>
/// Carries this node's writes over when its cache has yielded to another one. A value that only this side wrote is stored there. Any other key is removed,
/// because its value may be built on one that the other side has replaced, as a session is after a sign-out. Event 916 gives the counts, and
/// event 913 warns if some keys were not merged.
/// </summary>
internal sealed class SplitMerger(MembershipManager manager, EntryTable entries, ClusterCache cache, ILogger logger)
{
    private const int KeysAtOnce = 64;

    /// <summary>Outlasts the move of a partition, whose three tables can each fail one attempt.</summary>
    private const int MaxAttempts = 4;

    private int TimesLeft => manager.Read(static membership => membership.TimesLeft);

    public async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            var changed = manager.Changed;
            if (entries.TakeUnmergedWrites() is { Items: not [] } unmerged)
            {
                await MergeAsync(unmerged, stopping).ConfigureAwait(false);
            }

            await changed.WaitAsync(stopping).ConfigureAwait(false);
        }
    }

    private static bool HasLocalCopies(CacheItem item) => item.Key[0] is CacheKeyPrefixes.Hybrid or CacheKeyPrefixes.HybridTag;

    private async Task MergeAsync(UnmergedWrites unmerged, CancellationToken stopping)
    {
        var kept = 0;
        var conflicts = 0;
        var removals = 0;
        var timesLeft = TimesLeft;
        var options = new ParallelOptions { MaxDegreeOfParallelism = KeysAtOnce, CancellationToken = stopping };

        // Removals come first, because a sign-out is more urgent than the content of a session.
        var merging = Parallel.ForEachAsync(unmerged.Items.OrderBy(static item => item.Value is not null), options, async (item, token) =>
        {
            if (item.Value is not null && await TryKeepAsync(item, unmerged.Origin, timesLeft, token).ConfigureAwait(false))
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
        if (!unmerged.IsComplete || !merging.IsCompletedSuccessfully)
        {
            logger.NotReconciled(merging.Exception?.InnerException);
        }
    }

    private async Task<bool> TryKeepAsync(CacheItem item, ulong origin, int timesLeft, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var watermark = await cache.GetWatermarkAsync(item, cancellationToken).ConfigureAwait(false);

            // Caches of different origins never had a value in common, so it is enough that no owner knows of a write.
            var isNew = watermark.Link.Table.Origin != origin && Array.TrueForAll(watermark.Histories, static history => history == KeyHistory.Unknown);

            // The owners answer for the time since this node last left. If it has left again, they miss writes during the split.
            if (TimesLeft != timesLeft)
            {
                return false;
            }

            var isOnlyWrittenHere = !watermark.Histories.Contains(KeyHistory.Written) && (isNew || watermark.Histories.Contains(KeyHistory.Unchanged));
            if (!isOnlyWrittenHere)
            {
                return false;
            }

            if (await cache.TryFillAsync(item, watermark, HasLocalCopies(item), cancellationToken).ConfigureAwait(false))
            {
                return true;
            }
        }

        return false;
    }
}
