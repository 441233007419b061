using System.Buffers;

namespace Gossip.Swim;

/// <summary>
/// The entries that the other side of a view exchange sent, indexed by member. Entries for members that this node does not know are not stored.
/// </summary>
/// <remarks>The array is pooled, because a large cluster runs many exchanges while it forms, and each exchange needs an entry for every member.</remarks>
internal readonly struct SyncEntries : IDisposable
{
    private readonly SyncEntry[] _bySlot;

    public SyncEntries(MemberTable table)
    {
        _bySlot = ArrayPool<SyncEntry>.Shared.Rent(table.SlotCount);
        _bySlot.AsSpan(0, table.SlotCount).Clear();
    }

    /// <summary>Gets the entry for a member. If the other side sent none, the entry has the default value.</summary>
    public ref SyncEntry this[Member member] => ref _bySlot[member.Slot];

    /// <summary>
    /// Gets the other side's position in a member's metadata entries. Returns the default if the other side's entry is for another generation of the
    /// member.
    /// </summary>
    public MetadataPosition MetadataOf(Member member)
    {
        ref var entry = ref _bySlot[member.Slot];
        return entry.Subject == member.Instance ? entry.Metadata : default;
    }

    public void Dispose() => ArrayPool<SyncEntry>.Shared.Return(_bySlot);
}
