using System.Buffers.Binary;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// Identifies a register and its predecessor. Each register has a random identity, its incarnation, which no other cluster shares. A register that loses a
/// majority of its voters permanently is replaced by a successor with a new incarnation.
/// </summary>
/// <param name="Incarnation">The random identity of the register.</param>
/// <param name="Parent">The incarnation that this one replaced. Empty for a first register.</param>
/// <param name="Ordinal">The number of predecessors.</param>
[WireMessage]
internal readonly partial record struct HistoryId([Field(1, IsRequired = true)] Guid Incarnation, [Field(2)] Guid Parent, [Field(3)] int Ordinal)
{
    public bool IsNone => Incarnation == Guid.Empty;

    /// <summary>Gets the 64 bits by which the membership protocol names an incarnation.</summary>
    public static ulong Shorten(Guid incarnation) => BinaryPrimitives.ReadUInt64BigEndian(incarnation.ToByteArray(bigEndian: true));

    /// <summary>Whether this register is the direct successor of <paramref name="other"/>.</summary>
    public bool Succeeds(HistoryId other) => Parent == other.Incarnation && Ordinal > other.Ordinal;

    /// <summary>Writes the id as the tool and <see cref="TableStatus.Incarnation"/> show it.</summary>
    public override string ToString() => Incarnation.ToString();
}
