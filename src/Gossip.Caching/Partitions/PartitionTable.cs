using System.Collections.Immutable;
using System.Numerics;
using Gossip.Wire;

namespace Gossip.Caching;

/// <summary>Reports which nodes keep which keys. Each request names its table, and a node with another table refuses it.</summary>
/// <param name="Origin">The id of the member that bootstrapped this cache.</param>
/// <param name="Number">Rises by one with each change.</param>
/// <param name="Id">Tells this table from all others, also from one with its number on the other side of a split.</param>
/// <param name="Members">The nodes that have a lease, the oldest first.</param>
/// <param name="Partitions">The owners of each partition.</param>
/// <param name="Ties">How often members without a majority have removed the others, which may have gone on as a second cache.</param>
/// <param name="NonVoters">The members that no quorum counts, so that their machine has fewer than half of the votes.</param>
[WireMessage]
internal sealed partial record PartitionTable(
    [Field(1, IsFixed = true)] ulong Origin,
    [Field(2, Max = CacheWire.Large)] long Number,
    [Field(3, IsFixed = true, IsRequired = true)] ulong Id,
    [Field(4, MaxCount = PartitionTable.MaxMembers)] ImmutableArray<CacheMember> Members,
    [Field(5, MaxCount = PartitionTable.Size)] ImmutableArray<Partition> Partitions,
    [Field(6, Max = CacheWire.Large)] long Ties = 0,
    [Field(7)] ulong NonVoters = 0)
{
    public const int Size = 256;

    /// <summary>A set of members is a mask of 64 bits. Further nodes stay non-members.</summary>
    public const int MaxMembers = 64;

    public ulong All => Where(static _ => true);

    public static PartitionTable Bootstrap(CacheMember member) =>
        new(member.Id, Number: 1, member.Id, [member], [.. Enumerable.Repeat(new Partition(member.Bit, member.Bit), Size)]);

    public static int CountOf(ulong members) => BitOperations.PopCount(members);

    public int VotesOf(ulong members) => CountOf(members & ~NonVoters);

    public CacheMember? Find(ulong memberId) => Members.FirstOrDefault(member => member.Id == memberId);

    public bool Has(ulong memberId) => Find(memberId) is not null;

    public bool HasNode(NodeInstance node) => Members.Any(member => member.Node == node);

    public ulong Where(Func<CacheMember, bool> condition) => Members.Aggregate(0UL, (set, member) => condition(member) ? set | member.Bit : set);

    public IEnumerable<CacheMember> In(ulong members) => Members.Where(member => (members & member.Bit) != 0);

    public PartitionTable Without(ulong members) => members == 0 ? this : this with
    {
        Members = [.. In(~members)],
        NonVoters = VotesOf(All & ~members) > 0 ? NonVoters & ~members : 0,
        Partitions = [.. Partitions.Select(partition => new Partition(partition.Readers & ~members, partition.Writers & ~members))],
    };

    private bool IsWellFormed()
    {
        var all = All;
        var hasDistinctSlots = CountOf(all) == Members.Length;
        if (VotesOf(all) == 0 || !hasDistinctSlots || Partitions.Length != Size)
        {
            return false;
        }

        // Each reader is a writer, and each writer is a member.
        return Partitions.All(partition => (partition.Readers & ~partition.Writers) == 0 && (partition.Writers & ~all) == 0);
    }
}

/// <summary>The owners of a partition, as sets of <see cref="CacheMember.Bit"/>.</summary>
/// <param name="Readers">The owners that have all its entries, and serve reads.</param>
/// <param name="Writers">The owners that each write must reach: readers, new owners that still copy, and old owners that may still serve reads.</param>
[WireMessage]
internal readonly partial record struct Partition([Field(1)] ulong Readers, [Field(2)] ulong Writers)
{
    /// <summary>Where its entries are. When all readers are lost, the writers have what is left.</summary>
    public ulong Sources => Readers != 0 ? Readers : Writers;
}

/// <summary>A node in the partition table, from its admission to its removal. A node that returns has dropped its entries, and has another id.</summary>
[WireMessage]
internal sealed partial record CacheMember(
    [Field(1, IsFixed = true)] ulong Id, [Field(2)] NodeId NodeId, [Field(3)] ulong Generation, [Field(4, Max = PartitionTable.MaxMembers - 1)] int Slot)
{
    public ulong Bit => 1UL << Slot;

    public NodeInstance Node => new(NodeId, Generation);

    private static void WriteNodeId(ref WireWriter writer, int field, NodeId value) => writer.Text(field, $"{value}");

    private static bool TryReadNodeId(ReadOnlySpan<byte> bytes, out NodeId value) =>
        NodeId.TryParse(System.Text.Encoding.UTF8.GetString(bytes), provider: null, out value);
}
