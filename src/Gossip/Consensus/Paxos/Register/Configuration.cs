using System.Collections.Immutable;
using System.Globalization;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// The voters (Paxos acceptors) of one epoch. An epoch is the period in which one list of voters applies. Any number of voters can change from one epoch to
/// the next.
/// </summary>
/// <param name="Epoch">The number of the epoch. Epoch 0 is the bootstrap, which creates the register.</param>
/// <param name="Acceptors">The voters, sorted and without duplicates.</param>
[WireMessage]
internal sealed partial record Configuration([Field(1)] long Epoch, [Field(2, MaxCount = Configuration.MaxBootstrapNodes)] ImmutableArray<AcceptorId> Acceptors)
{
    /// <summary>
    /// The maximum number of voters after the bootstrap. More would make each commit more expensive without a practical gain, because five already survive any
    /// two failures.
    /// </summary>
    public const int MaxAcceptors = 7;

    /// <summary>
    /// The maximum number of bootstrap nodes (the voters of epoch 0). It can exceed <see cref="MaxAcceptors"/> because these nodes vote only once, which costs
    /// little. All nodes need the same list of bootstrap nodes.
    /// </summary>
    public const int MaxBootstrapNodes = 64;

    private static readonly Comparer<AcceptorId> Order =
        Comparer<AcceptorId>.Create(static (a, b) => a.Node != b.Node ? a.Node.CompareTo(b.Node) : a.ReplicaId.CompareTo(b.ReplicaId));

    /// <summary>The number of acceptors in a majority. Any two majorities share an acceptor.</summary>
    public int Majority => (Acceptors.Length / 2) + 1;

    public static Configuration Of(long epoch, IEnumerable<AcceptorId> acceptors) => new(epoch, [.. acceptors.Distinct().Order(Order)]);

    public bool Contains(AcceptorId acceptor) => Acceptors.Contains(acceptor);

    /// <summary>Whether a node is a voter, regardless of its replica id.</summary>
    public bool HasVoterOn(NodeId node) => Acceptors.Any(acceptor => acceptor.Node == node);

    public bool Equals(Configuration? other) => other is not null && Epoch == other.Epoch && Acceptors.AsSpan().SequenceEqual(other.Acceptors.AsSpan());

    public override int GetHashCode() => HashCode.Combine(Epoch, Acceptors.Length);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"epoch {Epoch} [{string.Join(' ', Acceptors)}]");

    /// <summary>Reads one voter and sorts it in. Refuses a duplicate.</summary>
    private static bool TryReadAcceptors(ReadOnlySpan<byte> bytes, ImmutableArray<AcceptorId>.Builder acceptors)
    {
        var good = AcceptorId.TryRead(bytes, out var acceptor) && !acceptors.Contains(acceptor);
        acceptors.Add(acceptor);
        acceptors.Sort(Order);
        return good;
    }

    private bool IsWellFormed() => !Acceptors.IsEmpty && (Epoch == 0 || Acceptors.Length <= MaxAcceptors);
}
