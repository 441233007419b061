using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>Names the table of a packet's sender. It ends each membership packet that has room for it.</summary>
/// <param name="Table">64 bits of the table's random identity.</param>
/// <param name="Parent">The same for the table that it has replaced, or 0.</param>
/// <param name="Ordinal">The number of its predecessors.</param>
/// <param name="IsBorrowed">Whether the sender has no table, and repeats the mark of a member that has one.</param>
/// <param name="Age">
/// For a table without data directories: its age in <see cref="AgeUnit"/>s, from 1. Otherwise 0, and also if it is borrowed.
/// </param>
[WireMessage]
internal readonly partial record struct TableIdTag(
    [Field(1, IsFixed = true)] ulong Table,
    [Field(2)] ulong Parent = 0,
    [Field(3)] int Ordinal = 0,
    [Field(4)] bool IsBorrowed = false,
    [Field(5)] int Age = 0)
{
    /// <summary>The most bytes that a mark takes in a packet, with an age of up to <see cref="MaxShortAge"/>.</summary>
    public const int MaxSize = 32;

    public const int MaxShortAge = 127;

    public const int MaxSizeWithAge = MaxSize + 6;

    public static TimeSpan AgeUnit { get; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether the two tables provably have separate histories. Nothing is proven about tables that are several successions apart.</summary>
    public bool IsForeignTo(TableIdTag other) => Table != other.Table && ((long)Ordinal - other.Ordinal) switch
    {
        0 => Ordinal == 0 || Parent != other.Parent,
        1 => Parent != other.Table,
        -1 => Table != other.Parent,
        _ => false,
    };
}
