using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>The time, as passed to the calls into a <see cref="LaneEngine"/> that can write a message.</summary>
/// <param name="Now">The monotonic time.</param>
/// <param name="UtcTicks">The wall time, which becomes the creation time of messages.</param>
internal readonly record struct LaneTime(Instant Now, long UtcTicks);

/// <summary>
/// The limits and numbers that all lanes of a node share. Each call takes one of the <see cref="MessagingOptions.MaxPending"/> slots. Thread-safe.
/// </summary>
internal sealed class LaneContext(FlowLimits limits, MessagingCounters counters)
{
    private long _lastLane;
    private int _freeSlots = limits.PendingCalls;
    private long _freeBytes = limits.PendingBytes;
    private long _freeReplyBytes = limits.ReplyBytesInAll;

    public FlowLimits Limits => limits;

    /// <summary>Names a node in an error.</summary>
    public Func<NodeInstance, string> Describe { get; init; } = static node => node.ToString();

    /// <summary>Gets the sentence about a node that is a <see cref="Silos.SilentSilo"/>, or null.</summary>
    public Func<NodeInstance, string?> DescribeSilence { get; init; } = static _ => null;

    /// <summary>What is left of <see cref="FlowLimits.PendingBytes"/>. It can be negative: see <see cref="PendingCallQuota.TryCharge"/>.</summary>
    public long FreeBytes => Volatile.Read(ref _freeBytes);

    /// <summary>What is left of <see cref="FlowLimits.ReplyBytesInAll"/>. It can be negative.</summary>
    public long FreeReplyBytes => Volatile.Read(ref _freeReplyBytes);

    public MessagingCounters Counters => counters;

    /// <summary>Whether more than half of the slots are free. The other half is kept for the nodes that answer.</summary>
    public bool HasSpareSlot => Volatile.Read(ref _freeSlots) > limits.PendingCalls / 2;

    public bool HasFreeSlot => Volatile.Read(ref _freeSlots) > 0;

    public bool AreAllSlotsFree => Volatile.Read(ref _freeSlots) >= limits.PendingCalls;

    /// <summary>Gets the number of a new lane, which is higher than that of any earlier lane to any node.</summary>
    public ulong NextLane() => (ulong)Interlocked.Increment(ref _lastLane);

    /// <summary>Takes a slot for a call. Returns false when all slots are in use.</summary>
    public bool TryAcquireSlot()
    {
        // The count of free slots must never be negative, even briefly. Otherwise, a slot that is returned while the count is negative would not wake a waiting
        // lane.
        for (var freeSlots = Volatile.Read(ref _freeSlots); freeSlots > 0;)
        {
            var found = Interlocked.CompareExchange(ref _freeSlots, freeSlots - 1, freeSlots);
            if (found == freeSlots)
            {
                return true;
            }

            freeSlots = found;
        }

        return false;
    }

    public void ReturnSlots(int count) => Interlocked.Add(ref _freeSlots, count);

    /// <summary>A negative number gives bytes back.</summary>
    public void TakeReplyBytes(long bytes) => Interlocked.Add(ref _freeReplyBytes, -bytes);

    public void TakeBytes(int bytes) => Interlocked.Add(ref _freeBytes, -bytes);

    public void ReturnBytes(int bytes) => Interlocked.Add(ref _freeBytes, bytes);
}
