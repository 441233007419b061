using System.Runtime.InteropServices;
using Gossip.Primitives;

namespace Gossip.Engine;

/// <summary>What a rumour is about. Only broadcasts hold bytes. Other statements are written when they are sent, so they are never stale.</summary>
internal enum RumourKind
{
    /// <summary>The state of a member.</summary>
    Member,

    /// <summary>One accuser's suspicion of a member.</summary>
    Accusation,

    /// <summary>A change of a member's tags and metadata.</summary>
    Facts,

    /// <summary>A user's broadcast.</summary>
    Broadcast,

    /// <summary>The offer of a user's broadcast that members can fetch.</summary>
    Offer,
}

/// <summary>Identifies a rumour. A newer rumour with the same key takes its place.</summary>
[StructLayout(LayoutKind.Auto)] // in the order of declaration, the fields would take 50 % more memory
internal readonly record struct RumourKey(RumourKind Kind, int Slot, NodeId Accuser, ulong Sequence)
{
    /// <summary>Mixes all fields. The slot tells most keys apart. Broadcasts share one slot and differ by number.</summary>
    public override int GetHashCode() => (int)SeededRandom.Mix(Accuser.LowBits ^ Sequence ^ ((ulong)Slot << KindBits) ^ (ulong)Kind);

    private const int KindBits = 3;
}

/// <summary>One rumour. It links to other rumours by their places (array indexes) in a <see cref="RumourTable"/>.</summary>
[StructLayout(LayoutKind.Auto)]
internal struct Rumour
{
    public RumourKey Key { get; set; }

    /// <summary>For facts: the stamp after which the rumour covers all changes.</summary>
    public FactsPosition Since { get; set; }

    /// <summary>For broadcasts: the encoded message.</summary>
    public byte[] Payload { get; set; }

    /// <summary>The number of times that it was sent.</summary>
    public int Transmissions { get; set; }

    /// <summary>The place of the previous rumour in its <see cref="RumourRow"/>.</summary>
    internal int Previous { get; set; }

    /// <summary>The place of the next rumour in its <see cref="RumourRow"/>.</summary>
    internal int Next { get; set; }

    /// <summary>The place of the next rumour in the same bucket, or the next free place.</summary>
    internal int NextInBucket { get; set; }
}

/// <summary>A linked list of the rumours in a table that were sent equally often.</summary>
internal sealed class RumourRow(RumourTable table)
{
    private int _last;

    public int First { get; private set; }

    public void Append(int place)
    {
        ref var rumour = ref table[place];
        rumour.Previous = _last;
        rumour.Next = RumourTable.None;
        if (_last == RumourTable.None)
        {
            First = place;
        }
        else
        {
            table[_last].Next = place;
        }

        _last = place;
    }

    public void Remove(int place)
    {
        ref var rumour = ref table[place];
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
