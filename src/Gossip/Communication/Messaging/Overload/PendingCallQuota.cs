using System.Runtime.InteropServices;

namespace Gossip.Messaging;

/// <summary>The calls that one handler is likely to get: those of a message type, or those to a topic.</summary>
internal readonly record struct CallKind(int Type, string? Topic = null);

/// <summary>
/// What the unfinished calls to one node take, by kind. The node gets a share of <see cref="FlowLimits.PendingBytes"/>, and each type a share of that. So a
/// slow node leaves room for other nodes, and its slow handler for its other handlers. Not thread-safe.
/// </summary>
/// <remarks>All topics together count as one type, of which each gets a share, because one subscription can have any number of them.</remarks>
internal sealed class PendingCallQuota(LaneContext context)
{
    /// <summary>About the size of a call's objects and of the task that its caller awaits.</summary>
    public const int Overhead = 512;

    private readonly Dictionary<CallKind, Account> _accounts = [];
    private long _bytes;
    private long _topicBytes;

    /// <summary>Takes memory for a call. The only call of its type always gets it, whatever its size and whatever others have taken.</summary>
    public bool TryCharge(CallKind kind, int bytes)
    {
        var room = RoomOf(_bytes, context.FreeBytes);
        var bytesOfKind = _accounts.GetValueOrDefault(kind).Bytes;
        var bytesOfType = bytesOfKind;
        if (kind.Topic is not null)
        {
            room = RoomOf(_topicBytes, room);
            bytesOfType = _topicBytes;
        }

        if (bytesOfType > 0 && bytes > RoomOf(bytesOfKind, room))
        {
            return false;
        }

        CollectionsMarshal.GetValueRefOrAddDefault(_accounts, kind, out _).Bytes += bytes;
        _topicBytes += kind.Topic is null ? 0 : bytes;
        _bytes += bytes;
        context.TakeBytes(bytes);
        return true;
    }

    public int SlotsOf(CallKind kind) => _accounts.GetValueOrDefault(kind).Slots;

    /// <summary>Counts the slot of a call that was charged.</summary>
    public void AddSlot(CallKind kind) => CollectionsMarshal.GetValueRefOrNullRef(_accounts, kind).Slots++;

    public void Refund(CallKind kind, int bytes, int slots)
    {
        ref var account = ref CollectionsMarshal.GetValueRefOrNullRef(_accounts, kind);
        account.Bytes -= bytes;
        account.Slots -= slots;
        if (account.Bytes == 0)
        {
            _accounts.Remove(kind);
        }

        _topicBytes -= kind.Topic is null ? 0 : bytes;
        _bytes -= bytes;
        context.ReturnBytes(bytes);
    }

    /// <summary>
    /// Gets the free bytes that one node, type or topic may still take. It must leave an eighth of its used and the free bytes to the others.
    /// </summary>
    private static long RoomOf(long used, long free) => free - ((used + free) / (FlowLimits.ShareFactor + 1));

    private struct Account
    {
        public long Bytes;
        public int Slots;
    }
}
