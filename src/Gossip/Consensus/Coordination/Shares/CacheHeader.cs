using System.Buffers.Binary;

namespace Gossip.Coordination;

/// <summary>The header that the cache of every library version writes before a value. All times are in ticks.</summary>
/// <param name="Sliding">The sliding expiration, or 0.</param>
/// <param name="Absolute">The date of the absolute expiration, or 0.</param>
/// <param name="Renewed">The date from which the sliding expiration counts.</param>
internal readonly record struct CacheHeader(long Sliding, long Absolute, long Renewed)
{
    public const int Size = 3 * sizeof(long);

    private const long Year = 366 * TimeSpan.TicksPerDay;

    /// <summary>
    /// Whether the cache can have written this header. Released versions leave no other mark on their entries. No text passes, and random bytes pass less
    /// than once in a billion. The voters must agree on it, so the ranges can never change.
    /// </summary>
    public bool IsPlausible => Renewed is > 1960 * Year and < 2200 * Year && (Sliding, Absolute) switch
    {
        (_, 0) => Sliding > 0,
        (0, _) => IsAbsoluteRecentOrLater && Absolute <= DateTime.MaxValue.Ticks,
        _ => Sliding is > 0 and <= Year && IsAbsoluteRecentOrLater && IsAbsoluteWithinCenturyOrNever,
    };

    private bool IsAbsoluteRecentOrLater => Absolute > Renewed - Year;

    private bool IsAbsoluteWithinCenturyOrNever => Absolute < Renewed + (100 * Year) || Absolute == DateTime.MaxValue.Ticks;

    public static CacheHeader Read(ReadOnlySpan<byte> bytes) => new(
        BinaryPrimitives.ReadInt64LittleEndian(bytes),
        BinaryPrimitives.ReadInt64LittleEndian(bytes[sizeof(long)..]),
        BinaryPrimitives.ReadInt64LittleEndian(bytes[(2 * sizeof(long))..]));

    public void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteInt64LittleEndian(bytes, Sliding);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[sizeof(long)..], Absolute);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[(2 * sizeof(long))..], Renewed);
    }
}
