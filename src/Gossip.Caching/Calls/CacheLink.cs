using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Gossip.Caching;

/// <summary>Sends requests to the seats of one table. When the next table comes they end at once, so none waits for a node that has lost its seat.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The token source has no timer, and late requests still use its token.")]
internal sealed class CacheLink
{
    private static readonly TimeSpan ShortestWait = TimeSpan.FromMilliseconds(20);

    private readonly CancellationTokenSource _superseded = new();
    private readonly WriteBatcher[] _batchers = new WriteBatcher[PartitionTable.MaxSeats];
    private readonly IGossipMessaging _messages;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;

    public CacheLink(PartitionTable table, Seat? own, IGossipMessaging messages, TimeSpan timeout, TimeProvider time)
    {
        (Table, Own, All, _messages, _timeout, _time) = (table, own, table.All, messages, timeout, time);
        (Created, Rank) = (time.GetTimestamp(), own is null ? 0 : table.Seats.IndexOf(own));
        foreach (var seat in table.Seats)
        {
            _batchers[seat.Slot] = new(this, seat);
        }
    }

    public PartitionTable Table { get; }

    /// <summary>This node's seat, or null for a guest.</summary>
    public Seat? Own { get; }

    public int Rank { get; }

    public ulong OwnBit => Own?.Bit ?? 0;

    public ulong All { get; }

    public long Created { get; }

    public CancellationToken Superseded => _superseded.Token;

    public Partition PartitionOf(string key) => Table.Partitions[KeySpace.PartitionOf(key)];

    public CacheRequest About(Operation operation, string key) => new(operation, Table.Id, [CacheItem.Removal(key)]);

    public void Supersede() => _ = _superseded.CancelAsync();

    /// <inheritdoc cref="WriteBatcher.SendAsync"/>
    public Task<CacheReply> WriteAsync(int slot, in CacheItem item, long start) => _batchers[slot].SendAsync(item, start);

    /// <summary>Asks within the time that is left to a call which began at <paramref name="start"/>. A failure counts as a refusal.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<CacheReply> AskAsync(Seat seat, CacheRequest request, long start, int type = CacheWire.QuickType)
    {
        try
        {
            var left = _timeout - _time.GetElapsedTime(start);
            var options = new RequestOptions { Timeout = left > ShortestWait ? left : ShortestWait };
            var payload = await _messages.RequestAsync(seat.NodeId, type, CacheWire.Encode(request), options, Superseded).ConfigureAwait(false);
            return !CacheReply.TryRead(payload.Encoded.Span, out var reply) ? throw CacheWire.Malformed()
                : reply.Outcome == Outcome.Large && type == CacheWire.QuickType ? await AskAsync(seat, request, start, CacheWire.BulkType).ConfigureAwait(false)
                : reply;
        }
        catch (Exception e) // the application's middleware may throw anything
        {
            return CacheReply.Refused with { Error = Superseded.IsCancellationRequested ? null : e };
        }
    }
}
