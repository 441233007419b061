using System.Runtime.CompilerServices;

namespace Gossip.Caching;

/// <summary>A node's reply, or why there is none.</summary>
internal readonly record struct Reply(ReadOnlyMemory<byte> Bytes, GossipException? Error);

/// <summary>Sends the cache's requests to other nodes.</summary>
internal sealed class CacheLink(IGossipMessaging messages, TimeSpan timeout, TimeProvider time)
{
    /// <summary>Nodes enter a round within milliseconds of each other.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly ConditionalWeakTable<ClusterMember, WriteBatcher> _batchers = [];

    /// <summary>A reply from another round counts as an error.</summary>
    public Task<Reply> AskAsync(ClusterMember member, ReadOnlyMemory<byte> request, CancellationToken cancellationToken) =>
        AskAsync(member, request, time.GetTimestamp(), cancellationToken);

    /// <summary>Asks within the time that is left to a call which began at <paramref name="start"/>.</summary>
    public async Task<Reply> AskAsync(ClusterMember member, ReadOnlyMemory<byte> request, long start, CancellationToken cancellationToken)
    {
        try
        {
            var left = timeout - time.GetElapsedTime(start);
            var (payload, options) = (MessagePayload.FromBytes(request), new RequestOptions { Timeout = left > Pause ? left : Pause });
            var type = (Operation)new WireReader(request).Number() is Operation.Read or Operation.Write ? WireWriter.QuickType : WireWriter.MessageType;
            var reply = await messages.RequestAsync(member.Id, type, payload, options, cancellationToken).ConfigureAwait(false);
            if ((Outcome)new WireReader(reply.Encoded).Number() == Outcome.Large)
            {
                reply = await messages.RequestAsync(member.Id, WireWriter.MessageType, payload, options, cancellationToken).ConfigureAwait(false);
            }

            return (Outcome)new WireReader(reply.Encoded).Number() == Outcome.OtherRound
                ? new(default, new GossipCacheException($"{member.Name} sees other members than this node."))
                : new(reply.Encoded, null);
        }
        catch (GossipException e)
        {
            return new(default, e);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested) // the application's middleware may throw anything
        {
            return new(default, new GossipCacheException($"{member.Name}: {e.Message}", e));
        }
    }

    /// <inheritdoc cref="WriteBatcher.Send"/>
    public PendingWrite Write(ClusterMember member, ulong round, ReadOnlyMemory<byte> request, long start)
    {
        if (!_batchers.TryGetValue(member, out var batcher) || batcher.Round != round)
        {
            _batchers.AddOrUpdate(member, batcher = new WriteBatcher(this, member, round));
        }

        return batcher.Send(request, start);
    }

    /// <summary>Waits before the next attempt.</summary>
    public Task PauseAsync(CancellationToken cancellationToken) => Task.Delay(Pause, time, cancellationToken);
}
