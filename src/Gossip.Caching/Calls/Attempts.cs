using System.Numerics;
using System.Runtime.CompilerServices;

namespace Gossip.Caching;

/// <summary>Makes one attempt at a call under one table: asks the seats that it needs, and combines their replies.</summary>
internal sealed class Attempts(EntryTable entries, CacheServer server)
{
    /// <summary>Any value that an owner has is current. A miss counts only if all say so, because each evicts by itself.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<CacheReply> ReadAsync(CacheLink link, string key, long start)
    {
        var (request, owners, seats) = (link.About(Operation.Read, key), link.PartitionOf(key).Sources, link.Table.Seats);
        var result = owners == 0 ? CacheReply.Refused : CacheReply.Done;

        // Each node begins at another seat. That spreads the load, while its own reads share few connections.
        for (var i = 0; i < seats.Length; i++)
        {
            if (seats[(link.Rank + i) % seats.Length] is var seat && (seat.Bit & owners) != 0)
            {
                var reply = await AskAsync(link, seat, request, start).ConfigureAwait(false);
                if (!reply.Items.IsEmpty)
                {
                    return reply;
                }

                result = Combine(result, reply);
            }
        }

        return result;
    }

    /// <summary>Writes at all owners at once, and a tag at all seats. The caller has checked this node's lease.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<CacheReply> WriteAsync(CacheLink link, CacheItem item, long start, CancellationToken cancellationToken)
    {
        var owners = KeySpace.IsTag(item.Key) ? link.All : link.PartitionOf(item.Key).Writers;
        var writes = new Task<CacheReply>[PartitionTable.CountOf(owners & ~link.OwnBit)];
        for (var (i, rest) = (0, owners & ~link.OwnBit); rest != 0; rest &= rest - 1)
        {
            writes[i++] = link.WriteAsync(BitOperations.TrailingZeroCount(rest), item, start);
        }

        var result = owners == 0 ? CacheReply.Refused : (owners & link.OwnBit) == 0 ? CacheReply.Done : entries.Write(link.Table.Id, item);
        foreach (var write in writes)
        {
            var reply = await write.WaitAsync(cancellationToken).ConfigureAwait(false);
            result = reply.Outcome == Outcome.Done && !reply.Outbid.Contains(item.Stamp) ? result : Combine(result, reply);
        }

        return result;
    }

    /// <summary>Asks some seats at once, each with the request for its place among them.</summary>
    public Task<CacheReply[]> AskEachAsync(CacheLink link, ulong seats, Func<int, CacheRequest> request, long start) =>
        Task.WhenAll(link.Table.In(seats).Select((seat, i) => AskAsync(link, seat, request(i), start).AsTask()));

    /// <summary>Gives the first failure, or else the reply with the higher stamp.</summary>
    public static CacheReply Combine(CacheReply one, CacheReply other) =>
        one.Outcome != Outcome.Done || (other.Outcome == Outcome.Done && one.Stamp >= other.Stamp) ? one : other;

    private ValueTask<CacheReply> AskAsync(CacheLink link, Seat seat, in CacheRequest request, long start) =>
        seat.Bit == link.OwnBit ? new(server.Answer(request)) : link.AskAsync(seat, request, start);
}
