using System.Runtime.InteropServices;
using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// The kind of a rumour. A rumour is an update that is spread by gossip. Only broadcasts and offers store their bytes. Other rumours are encoded from the
/// current state each time they are sent, so they are never stale.
/// </summary>
internal enum RumourKind
{
    /// <summary>The state of a member.</summary>
    Member,

    /// <summary>One accuser's suspicion of a member.</summary>
    Accusation,

    /// <summary>A change of a member's tags and metadata.</summary>
    Metadata,

    /// <summary>A user's broadcast.</summary>
    Broadcast,

    /// <summary>Announces a user's broadcast that is too large to be a rumour. Members then fetch the broadcast.</summary>
    Offer,
}

/// <summary>
/// Identifies a rumour. A queue holds at most one rumour per key. <c>Slot</c> is an index in the member table, and names the member that the rumour is about.
/// For an accusation, <c>Source</c> is the accuser. For a broadcast or an offer, it is the node that first sent the broadcast.
/// </summary>
[StructLayout(LayoutKind.Auto)] // in declaration order, the fields would take 50 % more memory
internal readonly record struct RumourKey(RumourKind Kind, int Slot, NodeId Source, ulong Sequence)
{
    /// <summary>Mixes all fields. Most keys differ by slot, but broadcasts all have the same slot and differ by sequence number.</summary>
    public override int GetHashCode() => (int)SeededRandom.Mix(Source.LowBits ^ Sequence ^ ((ulong)Slot << KindBits) ^ (ulong)Kind);

    private const int KindBits = 3;
}

/// <summary>One queued rumour. It links to other rumours by their indexes in a <see cref="RumourTable"/>.</summary>
[StructLayout(LayoutKind.Auto)]
internal struct Rumour
{
    public RumourKey Key { get; set; }

    /// <summary>For tags and metadata: the rumour carries all changes that were made after this position.</summary>
    public MetadataPosition Since { get; set; }

    /// <summary>For broadcasts and offers: the encoded message.</summary>
    public byte[] Payload { get; set; }

    /// <summary>The number of times that this node has sent the rumour.</summary>
    public int Transmissions { get; set; }

    /// <summary>The index of the previous rumour in its <see cref="RumourList"/>.</summary>
    internal int Previous { get; set; }

    /// <summary>The index of the next rumour in its <see cref="RumourList"/>.</summary>
    internal int Next { get; set; }

    /// <summary>The index of the next rumour in the same hash bucket. In a free entry, the index of the next free entry.</summary>
    internal int NextInBucket { get; set; }
}

/// <summary>A doubly linked list of the rumours in a table that have the same transmission count.</summary>
internal sealed class RumourList(RumourTable table)
{
    private int _last;

    public int First { get; private set; }

    public void Append(int index)
    {
        ref var rumour = ref table[index];
        rumour.Previous = _last;
        rumour.Next = RumourTable.None;
        if (_last == RumourTable.None)
        {
            First = index;
        }
        else
        {
            table[_last].Next = index;
        }

        _last = index;
    }

    public void Remove(int index)
    {
        ref var rumour = ref table[index];
        if (rumour.Previous == RumourTable.None)
        {
            First = rumour.Next;
        }
        else
        {
            table[rumour.Previous].Next = rumour.Next;
        }

        if (rumour.Next == RumourTable.None)
        {
            _last = rumour.Previous;
        }
        else
        {
            table[rumour.Next].Previous = rumour.Previous;
        }
    }
}
