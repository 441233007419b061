using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// A set of broadcasts from one origin (sending node) that a node has or wants. It is a bitmap, because the sequence numbers are mostly consecutive.
/// </summary>
[WireMessage(IsDescribed = true)]
internal ref partial struct BroadcastRange
{
    /// <summary>The size in bytes of the longest bitmap.</summary>
    public const int MaxBitmap = BroadcastLimits.PerOrigin / BitsPerByte;

    private const int BitsPerByte = 8;

    [Field(1, Generation = 2, IsRequired = true)]
    public NodeInstance Origin { get; set; }

    /// <summary>The sequence number of the first bit.</summary>
    [Field(3, IsRequired = true)]
    public ulong First { get; set; }

    /// <summary>The bitmap of the broadcasts in the set. Bit (i mod 8) of byte (i / 8) represents sequence number <see cref="First"/> + i.</summary>
    [Field(4, IsRequired = true, Max = MaxBitmap)]
    public ReadOnlySpan<byte> Held { get; set; }

    /// <summary>The bitmap of the broadcasts that are too large for a datagram. It has the same layout as <see cref="Held"/>, but may be shorter.</summary>
    [Field(5)]
    public ReadOnlySpan<byte> Large { get; set; }

    /// <summary>The number of bits in <see cref="Held"/>.</summary>
    public readonly int BitCount => Held.Length * BitsPerByte;

    /// <summary>Gets the number of bytes needed to hold <paramref name="bits"/> bits.</summary>
    public static int SizeOf(int bits) => (bits + BitsPerByte - 1) / BitsPerByte;

    public static bool IsSet(ReadOnlySpan<byte> bitmap, int bit) =>
        bit / BitsPerByte < bitmap.Length && (bitmap[bit / BitsPerByte] & (1 << (bit % BitsPerByte))) != 0;

    public static void Set(Span<byte> bitmap, int bit) => bitmap[bit / BitsPerByte] |= (byte)(1 << (bit % BitsPerByte));

    public readonly bool Contains(ulong sequence) => sequence >= First && sequence - First < (ulong)BitCount && IsSet(Held, (int)(sequence - First));

    private static void WriteHeld(ref WireWriter writer, int field, scoped ReadOnlySpan<byte> held) => writer.Bytes(field, held.TrimEnd((byte)0));

    private static void WriteLarge(ref WireWriter writer, int field, scoped ReadOnlySpan<byte> large)
    {
        if (large.TrimEnd((byte)0) is { IsEmpty: false } trimmed)
        {
            writer.Bytes(field, trimmed);
        }
    }

    private readonly bool IsWellFormed() => Large.Length <= Held.Length && First <= ulong.MaxValue - (ulong)BitCount;
}
