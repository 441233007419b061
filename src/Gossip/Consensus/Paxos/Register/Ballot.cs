using System.Globalization;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// A Paxos ballot number, which identifies one attempt to decide a value (Lamport 2001, "Paxos Made Simple"). Two proposers never use the same ballot,
/// because it includes the proposer's node and generation.
/// </summary>
/// <param name="Round">The round number. Ballots are ordered by round first, then by proposer.</param>
/// <param name="Proposer">The proposing node and its generation.</param>
[WireMessage]
internal readonly partial record struct Ballot([Field(1)] ulong Round, [Field(2)] NodeInstance Proposer) : IComparable<Ballot>
{
    /// <summary>No ballot. It is lower than every real ballot.</summary>
    public static Ballot None => default;

    public bool IsNone => Round == 0;

    public static bool operator <(Ballot left, Ballot right) => left.CompareTo(right) < 0;

    public static bool operator >(Ballot left, Ballot right) => left.CompareTo(right) > 0;

    public static bool operator <=(Ballot left, Ballot right) => left.CompareTo(right) <= 0;

    public static bool operator >=(Ballot left, Ballot right) => left.CompareTo(right) >= 0;

    public int CompareTo(Ballot other)
    {
        var byRound = Round.CompareTo(other.Round);
        var byNode = byRound != 0 ? byRound : Proposer.Id.CompareTo(other.Proposer.Id);
        return byNode != 0 ? byNode : Proposer.Generation.CompareTo(other.Proposer.Generation);
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Round}:{Proposer}");
}
