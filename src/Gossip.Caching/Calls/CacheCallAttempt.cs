using System.Numerics;
using System.Runtime.CompilerServices;

namespace Gossip.Caching;

/// <summary>Makes one attempt at a call under one table: asks the members that it needs, and combines their replies.</summary>
internal sealed class CacheCallAttempt(EntryTable entries, CacheServer server)
{
    /// <summary>Any value that an owner has is current. A miss counts only if all say so, because each evicts by itself.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<CacheReply> ReadAsync(CacheLink link, string key, long start)
    {
        var request = link.CreateRequest(Operation.Read, key);
        var owners = link.PartitionOf(key).Sources;
        var members = link.Table.Members;
        var result = owners == 0 ? CacheReply.Refused : CacheReply.Done;

        // Each node begins at another member. That spreads the load, while its own reads share few connections.
        for (var i = 0; i < members.Length; i++)
        {
            var member = members[(link.OwnIndex + i) % members.Length];
            if ((member.Bit & owners) != 0)
            {
                var reply = await RequestAsync(link, member, request, start).ConfigureAwait(false);
                if (!reply.Items.IsEmpty)
                {
                    return reply;
                }

                result = Combine(result, reply);
            }
        }

        return result;
    }

    /// <summary>Writes at all owners at once. The caller has checked this node's lease.</summary>
    /// <param name="link">The table.</param>
    /// <param name="item">The write. That of a tag goes to all members.</param>
    /// <param name="dropsCopies">Whether all other members get it too: see <see cref="RecentRemovals"/>.</param>
    /// <param name="start">When the call began.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<CacheReply> WriteAsync(CacheLink link, CacheItem item, bool dropsCopies, long start, CancellationToken cancellationToken)
    {
        var owners = CacheKeyPrefixes.IsTag(item.Key) ? link.All : link.PartitionOf(item.Key).Writers;
        if (owners == 0)
        {
            return CacheReply.Refused;
        }

        var remote = (dropsCopies ? link.All : owners) & ~link.OwnBit;
        var writes = new Task<CacheReply>[PartitionTable.CountOf(remote)];
        for (var i = 0; i < writes.Length; i++)
        {
            writes[i] = link.WriteAsync(BitOperations.TrailingZeroCount(remote), item, start);
            remote &= remote - 1; // clears the lowest bit
        }

        var isOwner = (owners & link.OwnBit) != 0;
        var result = isOwner ? entries.Write(link.Table.Id, item) : CacheReply.Done;
        foreach (var write in writes)
        {
            var reply = await write.WaitAsync(cancellationToken).ConfigureAwait(false);

            // A reply covers a whole batch, so its stamp counts only if this write was outbid.
            if (reply.Outcome != Outcome.Done || reply.Outbid.Contains(item.Stamp))
            {
                result = Combine(result, reply);
            }
        }

        return result;
    }

    /// <summary>Asks some members at once, each with the request for its place among them.</summary>
    public Task<CacheReply[]> RequestEachAsync(CacheLink link, ulong members, Func<int, CacheRequest> request, long start) =>
        Task.WhenAll(link.Table.In(members).Select((member, i) => RequestAsync(link, member, request(i), start).AsTask()));

    /// <summary>Gives the first failure, or else the reply with the higher stamp.</summary>
    public static CacheReply Combine(CacheReply one, CacheReply other)
    {
        if (one.Outcome != Outcome.Done)
        {
            return one;
        }

        return other.Outcome != Outcome.Done || other.Stamp > one.Stamp ? other : one;
    }

    private ValueTask<CacheReply> RequestAsync(CacheLink link, CacheMember member, in CacheRequest request, long start) =>
        member.Bit == link.OwnBit ? new(server.Answer(request)) : link.RequestAsync(member, request, start);
}
