namespace Gossip.Caching;

/// <summary>Answers the requests of the cache from this node's entries.</summary>
internal sealed class CacheServer(EntryTable table, RoundKeeper rounds, CacheLink link)
{
    /// <summary>What fits into the 64 KiB of an inline handler's reply.</summary>
    private const int MaxQuickItem = 63 << 10;

    private static readonly ReadOnlyMemory<byte> Done = new WireWriter(0).Number((long)Outcome.Done).Written;

    /// <exception cref="InvalidDataException">The request is malformed, and nothing has changed.</exception>
    public ReadOnlyMemory<byte> Answer(NodeInstance from, ReadOnlyMemory<byte> request, bool isQuick = false)
    {
        var reader = new WireReader(request);
        var (operation, round) = ((Operation)reader.Number(0, int.MaxValue), (ulong)reader.Number());
        switch (operation)
        {
            case Operation.Status:
                return Say(rounds.OnStatus(from, NodeStatus.Read(ref reader)) ? Outcome.Done : Outcome.OtherRound);
            case Operation.Read:
                var (found, item) = Read(round, reader.Text(), takesLocalCopy: false, sharesTouch: reader.Number() != 0);
                return found != Outcome.Done ? Say(found)
                    : WireWriter.SizeOf(item) is var size && isQuick && size > MaxQuickItem ? Say(Outcome.Large)
                    : new WireWriter(size).Number((long)found).Item(item).Written;
            case Operation.Write:
                var (written, stamp) = table.Write(round, reader.Item());
                return Say(written, stamp);
            case Operation.TakeOver:
                return Say(TakeOver(round, ref reader));
            default:
                throw WireReader.Malformed();
        }
    }

    /// <summary>Reads an entry. Now and then, that also renews its sliding expiration at the other owners, so that it survives a crash of this one.</summary>
    public (Outcome Outcome, CacheItem Item) Read(ulong round, string key, bool takesLocalCopy, bool sharesTouch = true)
    {
        var (outcome, item, isTouchDue) = table.Read(round, key, takesLocalCopy);
        if (isTouchDue && sharesTouch)
        {
            foreach (var owner in rounds.Round.OwnersOf(key).Where(static owner => !owner.IsLocal))
            {
                _ = link.AskAsync(owner, ReadRequest(round, key, sharesTouch: false), CancellationToken.None);
            }
        }

        return (outcome, item);
    }

    public static ReadOnlyMemory<byte> ReadRequest(ulong round, string key, bool sharesTouch = true) =>
        WireWriter.Request(Operation.Read, round, (2 * sizeof(long)) + (key.Length * sizeof(char))).Text(key).Number(sharesTouch ? 1 : 0).Written;

    private static ReadOnlyMemory<byte> Say(Outcome outcome, long stamp = 0) =>
        outcome == Outcome.Done ? Done : new WireWriter(0).Number((long)outcome).Number(stamp).Written;

    private Outcome TakeOver(ulong round, ref WireReader reader)
    {
        List<CacheItem> items = [];
        while (reader.HasMore)
        {
            items.Add(reader.Item());
        }

        // Each value is copied, or the last entry would keep the whole batch in memory.
        return items.TrueForAll(item => item.Value is not { } value || table.TakeOver(round, item with { Value = value.ToArray() }) == Outcome.Done)
            ? Outcome.Done
            : Outcome.OtherRound;
    }
}
