using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>Tells a node outside the sender's view that the sender's cluster has a table. The packet's <see cref="TableIdTag"/> names that table.</summary>
/// <param name="Side">The sender's cluster.</param>
/// <param name="IsAnswer">Whether this answers a call, and so gets no answer itself.</param>
[WireMessage]
internal sealed partial record TableAnnouncement([Field(1)] TableMembers Side, [Field(2)] bool IsAnswer = false);

/// <summary>The members that use one table.</summary>
/// <param name="Address">The address of one of them.</param>
/// <param name="HasMajority">Whether a majority of the table's voters serves.</param>
/// <param name="Members">The number of present members.</param>
/// <param name="FirstGeneration">The lowest generation among them, which is the start time of the oldest process.</param>
/// <param name="Table">See <see cref="TableIdTag.Table"/>.</param>
[WireMessage]
internal sealed partial record TableMembers(
    [Field(1)] NodeEndpoint Address,
    [Field(2)] bool HasMajority,
    [Field(3)] int Members,
    [Field(4)] ulong FirstGeneration,
    [Field(5, IsFixed = true)] ulong Table)
{
    /// <summary>Whether an operator should keep this side, and stop the other. Both sides come to the same result.</summary>
    public bool Outranks(TableMembers other) =>
        (HasMajority, Members, other.FirstGeneration, Table).CompareTo((other.HasMajority, other.Members, FirstGeneration, other.Table)) > 0;

    private bool IsWellFormed() => !Address.IsNone;
}
