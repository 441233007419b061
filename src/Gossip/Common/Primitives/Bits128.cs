using System.Buffers.Binary;
using System.Globalization;

namespace Gossip.Primitives;

/// <summary>A 128-bit value that replaces <c>UInt128</c> in the fields of widely used types.</summary>
/// <remarks>
/// The layout of <see cref="UInt128"/> may change with the version of .NET. ReadyToRun therefore does not precompile methods that use a type with a
/// <c>UInt128</c> field, and those methods must be JIT-compiled when the program starts.
/// </remarks>
internal readonly record struct Bits128(ulong High, ulong Low) : IComparable<Bits128>
{
    private const int HalfSize = sizeof(ulong);

    public bool IsZero => (High | Low) == 0;

    public static implicit operator Bits128(ulong value) => new(0, value);

    public static implicit operator Bits128(UInt128 value) => new((ulong)(value >> 64), (ulong)value);

    public static implicit operator UInt128(Bits128 value) => new(value.High, value.Low);

    public static Bits128 operator &(Bits128 left, Bits128 right) => new(left.High & right.High, left.Low & right.Low);

    public static Bits128 Read(ReadOnlySpan<byte> source) =>
        new(BinaryPrimitives.ReadUInt64BigEndian(source), BinaryPrimitives.ReadUInt64BigEndian(source[HalfSize..]));

    public void Write(Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt64BigEndian(destination, High);
        BinaryPrimitives.WriteUInt64BigEndian(destination[HalfSize..], Low);
    }

    public byte[] ToArray()
    {
        var bytes = new byte[2 * HalfSize];
        Write(bytes);
        return bytes;
    }

    public int CompareTo(Bits128 other) => High != other.High ? High.CompareTo(other.High) : Low.CompareTo(other.Low);

    public override int GetHashCode() => HashCode.Combine(Low, High);

    /// <summary>Gets the 32 hexadecimal digits.</summary>
    public override string ToString() => ((UInt128)this).ToString("x32", CultureInfo.InvariantCulture);
}
