using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>
/// A set of broadcasts from one origin (sending node) that a node has or wants. It is a bitmap, because the sequence numbers are mostly consecutive.
/// </summary>
internal ref struct BroadcastRange
{
    /// <summary>The size in bytes of the longest bitmap.</summary>
    public const int MaxBitmap = BroadcastLimits.PerOrigin / BitsPerByte;

    private const int BitsPerByte = 8;
    private const int OriginField = 1;
    private const int GenerationField = 2;
    private const int FirstField = 3;
    private const int HeldField = 4;
    private const int LargeField = 5;

    public NodeInstance Origin;

    /// <summary>The sequence number of the first bit.</summary>
    public ulong First;

    /// <summary>The bitmap of the broadcasts in the set. Bit (i mod 8) of byte (i / 8) represents sequence number <see cref="First"/> + i.</summary>
    public ReadOnlySpan<byte> Held;

    /// <summary>The bitmap of the broadcasts that are too large for a datagram. It has the same layout as <see cref="Held"/>, but may be shorter.</summary>
    public ReadOnlySpan<byte> Large;

    /// <summary>The number of bits in <see cref="Held"/>.</summary>
    public readonly int BitCount => Held.Length * BitsPerByte;

    /// <summary>Gets the number of bytes needed to hold <paramref name="bits"/> bits.</summary>
    public static int SizeOf(int bits) => (bits + BitsPerByte - 1) / BitsPerByte;

    public static bool IsSet(ReadOnlySpan<byte> bitmap, int bit) =>
        bit / BitsPerByte < bitmap.Length && (bitmap[bit / BitsPerByte] & (1 << (bit % BitsPerByte))) != 0;

    public static void Set(Span<byte> bitmap, int bit) => bitmap[bit / BitsPerByte] |= (byte)(1 << (bit % BitsPerByte));

    public readonly bool Contains(ulong sequence) => sequence >= First && sequence - First < (ulong)BitCount && IsSet(Held, (int)(sequence - First));

    public static void Write(ref WireWriter writer, int field, scoped BroadcastRange range)
    {
        var mark = writer.Begin(field);
        WriteFields(ref writer, range);
        writer.End(mark);
    }

    public static void WriteFields(ref WireWriter writer, scoped BroadcastRange range)
    {
        writer.Id(OriginField, range.Origin.Id);
        writer.Number(GenerationField, range.Origin.Generation);
        writer.Number(FirstField, range.First);
        writer.Bytes(HeldField, range.Held.TrimEnd((byte)0));
        var large = range.Large.TrimEnd((byte)0);
        if (!large.IsEmpty)
        {
            writer.Bytes(LargeField, large);
        }
    }

    public static bool TryRead(ReadOnlySpan<byte> body, out BroadcastRange range)
    {
        range = default;
        NodeId origin = default;
        ulong generation = 0, first = 0;
        ReadOnlySpan<byte> held = default, large = default;
        var reader = new WireReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case OriginField:
                    reader.Read(ref origin);
                    break;
                case GenerationField:
                    reader.Read(ref generation);
                    break;
                case FirstField:
                    reader.Read(ref first);
                    break;
                case HeldField:
                    reader.Read(ref held);
                    break;
                case LargeField:
                    reader.Read(ref large);
                    break;
            }
        }

        range = new BroadcastRange { Origin = new NodeInstance(origin, generation), First = first, Held = held, Large = large };
        return !reader.Malformed
            && !origin.IsNone
            && range.First != 0
            && range.Held.Length is > 0 and <= MaxBitmap
            && range.Large.Length <= range.Held.Length
            && range.First <= ulong.MaxValue - (ulong)range.BitCount;
    }
}
