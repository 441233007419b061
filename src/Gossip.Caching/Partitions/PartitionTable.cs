using System.Collections.Immutable;
using System.Numerics;
using Gossip.Wire;

namespace Gossip.Caching;

/// <summary>Says which nodes keep which keys. Each request names its table, and a node with another table refuses it.</summary>
/// <param name="Origin">The seat that began this cache.</param>
/// <param name="Number">Rises by one with each change.</param>
/// <param name="Id">Tells this table from all others, also from one with its number on the other side of a split.</param>
/// <param name="Seats">The nodes that have a lease and a vote, the oldest first.</param>
/// <param name="Partitions">The owners of each partition.</param>
/// <param name="Ties">How often seats went on that were no majority, so that the others may have gone on too.</param>
[WireMessage]
internal sealed partial record PartitionTable(
    [Field(1, IsFixed = true)] ulong Origin,
    [Field(2, Max = CacheWire.Large)] long Number,
    [Field(3, IsFixed = true, IsRequired = true)] ulong Id,
    [Field(4, MaxCount = PartitionTable.MaxSeats)] ImmutableArray<Seat> Seats,
    [Field(5, MaxCount = PartitionTable.Size)] ImmutableArray<Partition> Partitions,
    [Field(6, Max = CacheWire.Large)] long Ties = 0)
{
    public const int Size = 256;

    /// <summary>A set of seats is one number. Further nodes stay guests.</summary>
    public const int MaxSeats = 64;

    public ulong All => Where(static _ => true);

    public static PartitionTable Found(Seat seat) =>
        new(seat.Id, Number: 1, seat.Id, [seat], [.. Enumerable.Repeat(new Partition(seat.Bit, seat.Bit), Size)]);

    public static int CountOf(ulong seats) => BitOperations.PopCount(seats);

    public Seat? Find(ulong seatId) => Seats.FirstOrDefault(seat => seat.Id == seatId);

    public bool Has(ulong seatId) => Find(seatId) is not null;

    public ulong Where(Func<Seat, bool> condition) => Seats.Aggregate(0UL, (set, seat) => condition(seat) ? set | seat.Bit : set);

    public IEnumerable<Seat> In(ulong seats) => Seats.Where(seat => (seats & seat.Bit) != 0);

    public PartitionTable Without(ulong seats) => seats == 0 ? this : this with
    {
        Seats = [.. In(~seats)],
        Partitions = [.. Partitions.Select(partition => new Partition(partition.Readers & ~seats, partition.Writers & ~seats))],
    };

    private bool IsWellFormed() => All is not 0 and var all && CountOf(all) == Seats.Length && Partitions.Length == Size
        && Partitions.All(partition => (partition.Readers & ~partition.Writers) == 0 && (partition.Writers & ~all) == 0);
}

/// <summary>The owners of a partition, as sets of <see cref="Seat.Bit"/>.</summary>
/// <param name="Readers">Those that have all its entries, and serve reads.</param>
/// <param name="Writers">Those that each write must reach: the readers, those that still copy, and those that may not know that they read no more.</param>
[WireMessage]
internal readonly partial record struct Partition([Field(1)] ulong Readers, [Field(2)] ulong Writers)
{
    /// <summary>Where its entries are. When all readers are lost, the writers have what is left.</summary>
    public ulong Sources => Readers != 0 ? Readers : Writers;
}

/// <summary>One stay of a node in the table. A node that returns has dropped its entries, and has another id.</summary>
[WireMessage]
internal sealed partial record Seat(
    [Field(1, IsFixed = true)] ulong Id, [Field(2)] NodeId NodeId, [Field(3)] ulong Generation, [Field(4, Max = PartitionTable.MaxSeats - 1)] int Slot)
{
    public ulong Bit => 1UL << Slot;

    public NodeInstance Node => new(NodeId, Generation);

    private static void WriteNodeId(ref WireWriter writer, int field, NodeId value) => writer.Text(field, $"{value}");

    private static bool TryReadNodeId(ReadOnlySpan<byte> bytes, out NodeId value) =>
        NodeId.TryParse(System.Text.Encoding.UTF8.GetString(bytes), provider: null, out value);
}
