using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// Identifies an acceptor (a voter): a node together with the storage that holds its promises. A node that has lost its storage has forgotten those promises,
/// so it counts as a different acceptor. It must not vote as the old acceptor, and can become a voter only in a new epoch.
/// </summary>
/// <param name="Node">The node.</param>
/// <param name="ReplicaId">The identity of the storage, chosen at random when it was created.</param>
[WireMessage]
internal readonly partial record struct AcceptorId([Field(1)] NodeId Node, [Field(2)] Guid ReplicaId)
{
    /// <summary>Names voters in a message to users.</summary>
    public static string Describe(IEnumerable<AcceptorId> voters) =>
        string.Join(", ", voters.Select(static voter => voter.Node.DisplayName).Order(StringComparer.Ordinal));

    public override string ToString() => $"{Node.DisplayName}/{ReplicaId:N}";
}
