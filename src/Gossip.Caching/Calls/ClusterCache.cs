using System.Collections.Immutable;

namespace Gossip.Caching;

/// <summary>Reads and writes keys at their owners, and tries again until the timeout. The adapters to .NET's interfaces call it. Thread-safe.</summary>
internal sealed class ClusterCache(
    GossipNode node, EntryTable entries, SeatKeeper keeper, CacheServer server, CacheMetrics metrics, TimeSpan timeout, TimeProvider time)
{
    private const int MaxTagBytes = 256 << 10;

    /// <summary>The low bits of a stamp tell the nodes apart. The others count units of 102.4 µs, or writes where these are more frequent.</summary>
    private const long StampStep = 1 << 10;

    /// <summary>Nodes get a table within milliseconds of each other. Later attempts wait for a lease to end.</summary>
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(2), LongestPause = TimeSpan.FromMilliseconds(100);

    private readonly Attempts _attempts = new(entries, server);
    private volatile bool _hasStarted;
    private long _lastStamp, _guestSuffix;

    /// <summary>Is called with a key or tag whose local copies must go: after the owners have its write, and before that returns.</summary>
    public Action<string>? Invalidated { get => server.Invalidated; set => server.Invalidated = value; }

    /// <summary>Is 0 without a lease, and changes when this node may have missed an invalidation. A local copy lasts for one term.</summary>
    public long Term => keeper.Term;

    /// <summary>Starts the node if the host has not yet, and gives it a moment to get its first seat.</summary>
    public ValueTask StartAsync(CancellationToken cancellationToken) => _hasStarted ? default : new(StartOnceAsync(cancellationToken));

    public void CountLocalRead() => metrics.CountRead(ReadResult.Local);

    /// <inheritdoc cref="EntryBudget.Reserve"/>
    public void Reserve(long bytes) => entries.Budget.Reserve(bytes);

    public ValueTask<CacheItem?> ReadAsync(string key, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (keeper.Leased is { } link && (link.PartitionOf(key).Readers & link.OwnBit) != 0 && server.TryRead(link, key, out var item) && item is not null)
        {
            CountLocalRead();
            return new(item);
        }

        return ReadElsewhereAsync(key, cancellationToken);
    }

    /// <summary>Writes or removes a key, or removes a tag. When the task completes, no node with a lease has the old value.</summary>
    /// <param name="item">The key, with its value or without.</param>
    /// <param name="isEverywhere">Whether the key or tag can have local copies.</param>
    /// <param name="cancellationToken">Ends the wait. The write may still happen.</param>
    public async ValueTask WriteAsync(CacheItem item, bool isEverywhere, CancellationToken cancellationToken)
    {
        item = Own(item) with { Stamp = 0 };
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            await StartAsync(cancellationToken).ConfigureAwait(false);
            var (start, lapses) = (time.GetTimestamp(), keeper.Lapses);
            for (var (later, age) = (0L, TimeSpan.Zero); ; age = time.GetElapsedTime(start))
            {
                // A write keeps its stamp while it waits for a table, so it does not overtake a later one that waits too.
                var link = keeper.Usable;
                item = item with { Stamp = item.Stamp > later ? item.Stamp : NextStamp(later), Age = age };
                var reply = link is null || keeper.Lapses != lapses ? CacheReply.Refused
                    : await _attempts.WriteAsync(link, item, start, cancellationToken).ConfigureAwait(false);
                if (reply.Outcome != Outcome.Done)
                {
                    await PauseAsync(link, start, reply.Error, cancellationToken).ConfigureAwait(false);
                }
                else if (later > 0 || (later = reply.Stamp) == 0)
                {
                    break; // a write that even the second stamp loses to was concurrent with it
                }

                DemandNoLapse(lapses);
            }

            metrics.CountWrite();
            await (isEverywhere ? InvalidateOthersAsync(item.Key, start).WaitAsync(cancellationToken) : Task.CompletedTask).ConfigureAwait(false);
        }
        finally
        {
            InvalidateHere(item.Key, isEverywhere);
        }
    }

    /// <summary>Notes the present at a key's owners, so that a value which is computed from now on is only stored if no write came between.</summary>
    public Task<Mark> MarkAsync(string key, CancellationToken cancellationToken) => MarkAsync(key, [], cancellationToken);

    /// <summary>The same for a value from a cache that has yielded. The mark then has its <see cref="Mark.Pasts"/>.</summary>
    public Task<Mark> MarkAsync(CacheItem merged, CancellationToken cancellationToken) =>
        MarkAsync(merged.Key, [CacheItem.Removal(merged.Key) with { Tags = merged.Tags }], cancellationToken);

    /// <summary>Stores a value that was computed after a miss, unless its key or a tag was written since the mark, or the table has changed.</summary>
    /// <returns>Whether all owners have stored it.</returns>
    public async Task<bool> TryFillAsync(CacheItem item, Mark since, bool isEverywhere, CancellationToken cancellationToken)
    {
        var (start, replaces) = (time.GetTimestamp(), isEverywhere || since.Pasts is not []);
        var request = new CacheRequest(Operation.Fill, since.Link.Table.Id, [Own(item) with { Stamp = since.Stamp }], Replaces: replaces);
        try
        {
            metrics.CountWrite();
            var replies = await _attempts.AskEachAsync(since.Link, since.Owners, i => request with { Position = since.Positions[i] }, start)
                .WaitAsync(cancellationToken).ConfigureAwait(false);
            await (isEverywhere ? InvalidateOthersAsync(item.Key, start).WaitAsync(cancellationToken) : Task.CompletedTask).ConfigureAwait(false);
            return Array.TrueForAll(replies, static reply => reply.Outcome == Outcome.Done);
        }
        catch (GossipCacheException)
        {
            return false;
        }
        finally
        {
            InvalidateHere(item.Key, isEverywhere);
        }
    }

    /// <summary>Checks an item, and copies its value, whose memory the caller may use again.</summary>
    private static CacheItem Own(in CacheItem item)
    {
        if (item.Value?.Length > GossipCacheOptions.MaxValueBytes)
        {
            throw new ArgumentException($"A value for the cache has {item.Value?.Length} bytes, but at most 4 MiB are allowed.", nameof(item));
        }

        if (item.Tags.Length > 0 && (item with { Key = "", Value = null }).MaxEncodedBytes > MaxTagBytes)
        {
            throw new ArgumentException($"The {item.Tags.Length} tags of an entry of the cache take more than 256 KiB.", nameof(item));
        }

        return item.Value is { } value ? item with { Value = value.ToArray() } : item;
    }

    private async Task<Mark> MarkAsync(string key, ImmutableArray<CacheItem> asked, CancellationToken cancellationToken)
    {
        await StartAsync(cancellationToken).ConfigureAwait(false);
        var (start, mark) = (time.GetTimestamp(), default(Mark));
        await RepeatAsync(AskAsync, start, cancellationToken).ConfigureAwait(false);
        return mark!;

        async Task<CacheReply> AskAsync(CacheLink link)
        {
            var owners = link.PartitionOf(key).Writers;
            var replies = await _attempts.AskEachAsync(link, owners, _ => new(Operation.Mark, link.Table.Id, asked), start).ConfigureAwait(false);
            var result = replies.DefaultIfEmpty(CacheReply.Refused).Aggregate(Attempts.Combine);
            mark = new(link, owners, Array.ConvertAll(replies, static reply => reply.Position), NextStamp(result.Stamp))
            {
                Pasts = asked.IsEmpty ? [] : Array.ConvertAll(replies, static reply => reply.Past),
            };
            return result;
        }
    }

    private async Task StartOnceAsync(CancellationToken cancellationToken)
    {
        await node.EnsureStartedAsync(cancellationToken).ConfigureAwait(false);
        for (var start = time.GetTimestamp(); keeper is { Term: 0, HasEnded: false } && time.GetElapsedTime(start) < CacheTiming.Lease / 2;)
        {
            await Task.Delay(ShortestPause, time, cancellationToken).ConfigureAwait(false);
        }

        var generation = keeper.Ask(static roster => roster.Self.Generation);
        _guestSuffix = PartitionTable.MaxSeats + (long)(KeySpace.Mix(generation) % (StampStep - PartitionTable.MaxSeats));
        _hasStarted = true;
    }

    private async ValueTask<CacheItem?> ReadElsewhereAsync(string key, CancellationToken cancellationToken)
    {
        await StartAsync(cancellationToken).ConfigureAwait(false);
        for (var start = time.GetTimestamp(); ;)
        {
            var link = keeper.Usable;
            var reading = link is null ? new(CacheReply.Refused) : _attempts.ReadAsync(link, key, start);
            var reply = await (cancellationToken.CanBeCanceled ? new(reading.AsTask().WaitAsync(cancellationToken)) : reading).ConfigureAwait(false);
            if (reply.Outcome == Outcome.Done)
            {
                metrics.CountRead(reply.Items.IsEmpty ? ReadResult.Miss : ReadResult.Remote);
                return reply.Items is [var item, ..] ? item : null;
            }

            await PauseAsync(link, start, reply.Error, cancellationToken).ConfigureAwait(false);
        }
    }

    private void InvalidateHere(string key, bool hasLocalCopies)
    {
        if (hasLocalCopies)
        {
            server.Invalidate(key);
        }
    }

    /// <summary>It takes no token: once the owners have the write, the copies should follow even if the caller has gone.</summary>
    private Task<CacheReply> InvalidateOthersAsync(string key, long start) => RepeatAsync(
        async link => (await _attempts.AskEachAsync(link, link.All & ~link.OwnBit, _ => link.About(Operation.Invalidate, key), start).ConfigureAwait(false))
            .Aggregate(CacheReply.Done, Attempts.Combine),
        start,
        CancellationToken.None);

    private async Task<CacheReply> RepeatAsync(Func<CacheLink, Task<CacheReply>> attempt, long start, CancellationToken cancellationToken)
    {
        while (true)
        {
            var link = keeper.Usable;
            var reply = link is null ? CacheReply.Refused : await attempt(link).WaitAsync(cancellationToken).ConfigureAwait(false);
            if (reply.Outcome == Outcome.Done)
            {
                return reply;
            }

            await PauseAsync(link, start, reply.Error, cancellationToken).ConfigureAwait(false);
        }
    }

    private Task PauseAsync(CacheLink? tried, long start, Exception? error, CancellationToken cancellationToken)
    {
        var waited = time.GetElapsedTime(start);
        if (error is GossipStoppedException || keeper.HasEnded)
        {
            throw Fail("The cache cannot be used, because the gossip node has left the cluster or has stopped.", error);
        }

        if (waited >= timeout)
        {
            var cause = CacheHealth.Of(keeper).Description ?? error?.Message ?? "An owner has no lease. See the health check gossip-cache of the other nodes.";
            throw Fail($"The cache did not reach its nodes within {timeout.TotalSeconds} s. {cause}", error);
        }

        waited = tried?.Created > start ? time.GetElapsedTime(tried.Created) : waited;
        return keeper.Usable is { } link && link != tried ? Task.CompletedTask
            : Task.Delay(TimeSpan.FromTicks(Math.Clamp(waited.Ticks / 4, ShortestPause.Ticks, LongestPause.Ticks)), time, cancellationToken);
    }

    private void DemandNoLapse(long lapses)
    {
        // A guest has no lease that a pause would end, so the roster must look at the clock.
        if (keeper.Leased is null)
        {
            keeper.Change(static _ => { });
        }

        if (keeper.Lapses != lapses)
        {
            throw Fail("This node was paused or cut off during a write, and the cache went on without it. Read the value again before you write.", null);
        }
    }

    private GossipCacheException Fail(string message, Exception? cause)
    {
        metrics.CountFailure();
        return new(message, cause);
    }

    private long NextStamp(long after)
    {
        var suffix = keeper.Link?.Own?.Slot ?? _guestSuffix;
        while (true)
        {
            var last = Volatile.Read(ref _lastStamp);
            var next = (((Math.Max(Math.Max(last, after), Math.Max(entries.HighestStamp, time.GetUtcNow().UtcTicks)) / StampStep) + 1) * StampStep) + suffix;
            if (Interlocked.CompareExchange(ref _lastStamp, next, last) == last)
            {
                return next;
            }
        }
    }
}

/// <summary>A moment at the owners of a key: the number of writes that each has seen, and a stamp above all of those.</summary>
internal sealed record Mark(CacheLink Link, ulong Owners, long[] Positions, long Stamp)
{
    /// <summary>What each owner knows of a value that is being merged. Empty for a computed value.</summary>
    public Past[] Pasts { get; init; } = [];
}
