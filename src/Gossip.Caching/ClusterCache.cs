using System.Security.Cryptography;

namespace Gossip.Caching;

/// <summary>Reads and writes keys at their owners. The adapters to .NET's interfaces call it. Thread-safe.</summary>
internal sealed class ClusterCache(
    EntryTable table, RoundKeeper rounds, CacheLink link, CacheServer server, CacheMetrics metrics, TimeSpan timeout, TimeProvider time)
{
    private const int MaxTagBytes = 256 << 10;

    /// <summary>The low bits of a stamp tell the nodes apart. The others count units of 102.4 µs, or writes where these are more frequent.</summary>
    private const long StampStep = 1 << 10;

    private readonly long _stampSuffix = RandomNumberGenerator.GetInt32((int)StampStep);
    private long _lastStamp;

    /// <summary>Notes the present, so that a value which is read or computed from now on is only kept if no write came between.</summary>
    public Mark Now => new(rounds.Round.Id, table.Position, NextStamp());

    /// <summary>Gets a value only if it is in this node's memory.</summary>
    public CacheItem? ReadHere(string key, bool takesLocalCopy = true)
    {
        if (server.Read(rounds.Round.Id, key, takesLocalCopy) is not (Outcome.Done, var item))
        {
            return null;
        }

        metrics.CountRead(ReadResult.Local);
        return item;
    }

    public ValueTask<CacheItem?> ReadAsync(string key, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return ReadHere(key, takesLocalCopy: false) is { } item ? new(item) : ReadElsewhereAsync(key, cancellationToken);
    }

    /// <summary>Writes or removes a key. When the task completes, no node of the round has the old value.</summary>
    /// <param name="item">The key, with its value or without.</param>
    /// <param name="isEverywhere">Whether also nodes that do not own the key must hear of it: for a tag, and for a key with local copies.</param>
    /// <param name="cancellationToken">Ends the wait. The write may still happen.</param>
    public async ValueTask WriteAsync(CacheItem item, bool isEverywhere, CancellationToken cancellationToken)
    {
        Check(item);
        cancellationToken.ThrowIfCancellationRequested();
        for (var (start, round) = (time.GetTimestamp(), rounds.Round); ; round = rounds.Round)
        {
            var (later, error) = await TryWriteAsync(round, item with { Stamp = NextStamp() }, isEverywhere, start, cancellationToken)
                .ConfigureAwait(false);
            if (error is null && later > 0)
            {
                // Another node's clock may be ahead. A write that even this second attempt loses to was concurrent with it.
                (_, error) = await TryWriteAsync(round, item with { Stamp = NextStamp(later) }, isEverywhere, start, cancellationToken).ConfigureAwait(false);
            }

            if (error is null)
            {
                metrics.CountWrite();
                return;
            }

            await PauseAsync(start, error, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Stores a value that was computed after a miss, unless its key or a tag was written since the computation began.</summary>
    /// <returns>Whether the value is still current.</returns>
    public async Task<bool> TryFillAsync(CacheItem item, Mark since, bool isEverywhere, CancellationToken cancellationToken)
    {
        Check(item);
        var round = rounds.Round;
        if (round.Id != since.Round || !table.TryReserve(round.Id, item with { Stamp = since.Stamp }, since.Position))
        {
            return false;
        }

        metrics.CountWrite();
        return await TryWriteAsync(round, item with { Stamp = since.Stamp }, isEverywhere, time.GetTimestamp(), cancellationToken).ConfigureAwait(false)
            is (0, null);
    }

    /// <inheritdoc cref="EntryTable.IsWritten"/>
    public bool IsWritten(string[] keys, Mark since) => table.IsWritten(keys, since.Position);

    /// <inheritdoc cref="EntryTable.KeepLocalCopy"/>
    public void KeepLocalCopy(in CacheItem item, Mark since) => table.KeepLocalCopy(since.Round, item, since.Position);

    private static void Check(in CacheItem item)
    {
        if (item.Value?.Length > GossipCacheOptions.MaxValueBytes)
        {
            throw new ArgumentException($"A value for the cache has {item.Value?.Length} bytes, but at most 4 MiB are allowed.", nameof(item));
        }

        if (item.Tags.Length > 0 && WireWriter.SizeOf(item with { Key = "", Value = null }) > MaxTagBytes)
        {
            throw new ArgumentException($"The {item.Tags.Length} tags of an entry of the cache take more than 256 KiB.", nameof(item));
        }
    }

    private async ValueTask<CacheItem?> ReadElsewhereAsync(string key, CancellationToken cancellationToken)
    {
        for (var start = time.GetTimestamp(); ;)
        {
            var (item, error) = await TryReadAsync(rounds.Round, key, start, cancellationToken).ConfigureAwait(false);
            if (item is not null || error is null)
            {
                metrics.CountRead(item is null ? ReadResult.Miss : ReadResult.Remote);
                return item;
            }

            await PauseAsync(start, error, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Any value that a node of the round has is current. A miss counts only if all that could have the key say so.</summary>
    private async Task<(CacheItem? Item, GossipException? Error)> TryReadAsync(Round round, string key, long start, CancellationToken cancellationToken)
    {
        if (round.Id == Round.None)
        {
            return (null, NoRound());
        }

        var (owners, request, failure) = (round.OwnersOf(key), CacheServer.ReadRequest(round.Id, key), default(GossipException));

        // The owners come last, because a previous owner drops an entry only after they have it.
        List<Task<Reply>> previous = round.IsSettled ? [] : [.. round.Members.Except(owners).Select(AskAsync)];
        for (var i = 0; i < previous.Count + owners.Length; i++)
        {
            var reply = await (i < previous.Count ? previous[i] : AskAsync(owners[i - previous.Count])).ConfigureAwait(false);
            var reader = new WireReader(reply.Bytes);
            if (reply.Error is null && (Outcome)reader.Number() == Outcome.Done)
            {
                return (reader.Item(), null);
            }

            failure ??= reply.Error;
        }

        return (null, failure);

        Task<Reply> AskAsync(ClusterMember member) => member.IsLocal ? AskHereAsync(member, request) : link.AskAsync(member, request, start, cancellationToken);
    }

    /// <returns>The highest stamp of a write that prevented this one, or 0.</returns>
    private async Task<(long Later, GossipException? Error)> TryWriteAsync(
        Round round, CacheItem item, bool isEverywhere, long start, CancellationToken cancellationToken)
    {
        if (round.Id == Round.None)
        {
            return (0, NoRound());
        }

        var (owners, request) = (round.OwnersOf(item.Key), Request(item));
        List<PendingWrite> writes = new(owners.Length);
        foreach (var owner in owners)
        {
            writes.Add(Write(owner, round.Id, request, start));
        }

        if (isEverywhere || !round.IsSettled)
        {
            var removal = Request(CacheItem.Removal(item.Key) with { Stamp = item.Stamp });
            writes.AddRange(round.Members.Except(owners).Select(member => Write(member, round.Id, removal, start)));
        }

        var (later, failure) = (0L, default(GossipException));
        foreach (var write in writes)
        {
            var reply = await write.Reply.WaitAsync(cancellationToken).ConfigureAwait(false);
            later = reply.Error is null ? Math.Max(later, CacheServer.ReadLater(reply.Bytes, write.Index)) : later;
            failure ??= reply.Error;
        }

        return (later, failure);

        ReadOnlyMemory<byte> Request(in CacheItem written) => WireWriter.Request(Operation.Write, round.Id, WireWriter.SizeOf(written)).Item(written).Written;
    }

    private static GossipCacheException NoRound() => new("The nodes of the cache are changing.");

    private PendingWrite Write(ClusterMember member, ulong round, ReadOnlyMemory<byte> request, long start) =>
        member.IsLocal ? new(AskHereAsync(member, request), Index: 0) : link.Write(member, round, request, start);

    private Task<Reply> AskHereAsync(ClusterMember member, ReadOnlyMemory<byte> request)
    {
        var reply = server.Answer(member.Instance, request);
        return Task.FromResult(new Reply(reply, (Outcome)new WireReader(reply).Number() == Outcome.OtherRound ? NoRound() : null));
    }

    private Task PauseAsync(long start, GossipException error, CancellationToken cancellationToken)
    {
        var hasEnded = error is GossipStoppedException || rounds.HasEnded;
        if (!hasEnded && time.GetElapsedTime(start) < timeout)
        {
            return link.PauseAsync(cancellationToken);
        }

        metrics.CountFailure();
        throw new GossipCacheException(
            hasEnded
                ? "The cache cannot be used, because the gossip node has left the cluster or has stopped."
                : $"The cache did not reach its nodes within {timeout.TotalSeconds} s. {rounds.Obstacle ?? error.Message}",
            error);
    }

    private long NextStamp(long after = 0)
    {
        while (true)
        {
            var last = Volatile.Read(ref _lastStamp);
            var next = ((Math.Max(Math.Max(last, after), Math.Max(table.HighestStamp, time.GetUtcNow().UtcTicks)) / StampStep) + 1) * StampStep + _stampSuffix;
            if (Interlocked.CompareExchange(ref _lastStamp, next, last) == last)
            {
                return next;
            }
        }
    }
}

/// <summary>A moment on this node: its round, the number of writes that it has seen, and a stamp.</summary>
internal readonly record struct Mark(ulong Round, long Position, long Stamp);
