namespace Gossip.Caching;

/// <summary>Answers the requests of the cache from this node's entries.</summary>
internal sealed class CacheServer(EntryTable table, RoundKeeper rounds, CacheLink link)
{
    /// <summary>What fits into the 64 KiB of an inline handler's reply.</summary>
    private const int MaxQuickItem = 63 << 10;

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
                return Write(round, reader.Items());
            case Operation.TakeOver:
                var isTaken = reader.Items().TrueForAll(item => item.Value is null || table.TakeOver(round, item) == Outcome.Done);
                return Say(isTaken ? Outcome.Done : Outcome.OtherRound);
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

    /// <summary>Reads from the reply to a write the stamp that prevented one of its items, or 0.</summary>
    public static long ReadLater(ReadOnlyMemory<byte> reply, int index) => new WireReader(reply).Skip(1 + index).Stamp();

    private static ReadOnlyMemory<byte> Say(Outcome outcome) => new WireWriter(0).Number((long)outcome).Written;

    private ReadOnlyMemory<byte> Write(ulong round, List<CacheItem> items)
    {
        var reply = new WireWriter(items.Count * sizeof(long)).Number((long)Outcome.Done);
        foreach (var item in items)
        {
            var (outcome, stamp) = table.Write(round, item);
            if (outcome == Outcome.OtherRound)
            {
                return Say(outcome);
            }

            reply.Number(outcome == Outcome.Later ? stamp : 0);
        }

        return reply.Written;
    }
}
