using System.Runtime.InteropServices;

namespace Gossip.Messaging;

/// <summary>
/// What the unfinished calls to one node take, by message type. The node gets a share of <see cref="OverloadRule.PendingBytes"/>, and each type a share of
/// that. So a slow node leaves room for other nodes, and its slow handler for its other handlers. Not thread-safe.
/// </summary>
internal sealed class CallAccounts(LaneContext context)
{
    /// <summary>About the size of a call's objects and of the task that its caller awaits.</summary>
    public const int Overhead = 512;

    private readonly Dictionary<int, Account> _accounts = [];
    private long _bytes;

    /// <summary>Takes memory for a call. The only call of its type always gets it, whatever its size and whatever others have taken.</summary>
    public bool TryCharge(int type, int bytes)
    {
        ref var account = ref CollectionsMarshal.GetValueRefOrAddDefault(_accounts, type, out var hasCalls);
        var roomOfNode = RoomOf(_bytes, context.FreeBytes);
        if (hasCalls && bytes > RoomOf(account.Bytes, roomOfNode))
        {
            return false;
        }

        account.Bytes += bytes;
        _bytes += bytes;
        context.TakeBytes(bytes);
        return true;
    }

    public int SlotsOf(int type) => _accounts.GetValueOrDefault(type).Slots;

    /// <summary>Counts the slot of a call that was charged.</summary>
    public void AddSlot(int type) => CollectionsMarshal.GetValueRefOrNullRef(_accounts, type).Slots++;

    public void Refund(int type, int bytes, int slots)
    {
        ref var account = ref CollectionsMarshal.GetValueRefOrNullRef(_accounts, type);
        account.Bytes -= bytes;
        account.Slots -= slots;
        if (account.Bytes == 0)
        {
            _accounts.Remove(type);
        }

        _bytes -= bytes;
        context.ReturnBytes(bytes);
    }

    /// <summary>The part of the free bytes that a user may still take.</summary>
    private static long RoomOf(long used, long free) => free - ((used + free) / (OverloadRule.ShareFactor + 1));

    private struct Account
    {
        public long Bytes;
        public int Slots;
    }
}
