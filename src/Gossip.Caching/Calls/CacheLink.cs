using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Gossip.Caching;

/// <summary>Sends requests to the members of one table. The next table cancels them, so that no call waits for a node that was removed.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The token source has no timer, and late requests still use its token.")]
internal sealed class CacheLink
{
    private static readonly TimeSpan ShortestWait = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// The least time for a page of a partition. No caller waits for it, and a retry would only queue it behind its first copy. It stays well below the minute
    /// for which removals are remembered.
    /// </summary>
    private static readonly TimeSpan CopyTimeout = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _superseded = new();
    private readonly WriteBatcher[] _batchers = new WriteBatcher[PartitionTable.MaxMembers];
    private readonly IGossipMessaging _messages;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;

    public CacheLink(PartitionTable table, CacheMember? own, IGossipMessaging messages, TimeSpan timeout, TimeProvider time)
    {
        _messages = messages;
        _timeout = timeout;
        _time = time;
        Table = table;
        Own = own;
        OwnIndex = own is null ? 0 : table.Members.IndexOf(own);
        All = table.All;
        Created = time.GetTimestamp();
        foreach (var member in table.Members)
        {
            _batchers[member.Slot] = new(this, member);
        }
    }

    public PartitionTable Table { get; }

    /// <summary>This node in the table, or null for a non-member.</summary>
    public CacheMember? Own { get; }

    public int OwnIndex { get; }

    public ulong OwnBit => Own?.Bit ?? 0;

    public ulong All { get; }

    public long Created { get; }

    public CancellationToken Superseded => _superseded.Token;

    public Partition PartitionOf(string key) => Table.Partitions[CacheKeyPrefixes.PartitionOf(key)];

    public CacheRequest CreateRequest(Operation operation, string key) => new(operation, Table.Id, [CacheItem.Removal(key)]);

    public void Supersede() => _ = _superseded.CancelAsync();

    /// <inheritdoc cref="WriteBatcher.SendAsync"/>
    public Task<CacheReply> WriteAsync(int slot, in CacheItem item, long start) => _batchers[slot].SendAsync(item, start);

    /// <summary>Asks within the time that is left to a call which began at <paramref name="start"/>. A failure counts as a refusal.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<CacheReply> RequestAsync(CacheMember member, CacheRequest request, long start, int type = CacheWire.QuickType)
    {
        try
        {
            var timeout = request.Operation == Operation.Copy && _timeout < CopyTimeout ? CopyTimeout : _timeout;
            var left = timeout - _time.GetElapsedTime(start);
            var options = new RequestOptions { Timeout = left > ShortestWait ? left : ShortestWait };
            var payload = await _messages.RequestAsync(member.NodeId, type, CacheWire.Encode(request), options, Superseded).ConfigureAwait(false);
            if (!CacheReply.TryRead(payload.Encoded.Span, out var reply))
            {
                throw CacheWire.Malformed();
            }

            if (reply.Outcome == Outcome.Large && type == CacheWire.QuickType)
            {
                return await RequestAsync(member, request, start, CacheWire.BulkType).ConfigureAwait(false);
            }

            return reply;
        }
        catch (Exception e) // the application's middleware may throw anything
        {
            return CacheReply.Refused with { Error = Superseded.IsCancellationRequested ? null : e };
        }
    }
}
