using System.Collections.Immutable;
using System.Globalization;

namespace Gossip;

/// <summary>One observation about a member.</summary>
/// <param name="Time">The time of the observation, by this node's clock.</param>
/// <param name="Kind">The kind of the observation.</param>
/// <param name="Witness">
/// The node that made the observation: this node, a helper that probed the member on this node's behalf, or another node that suspects the member.
/// </param>
public sealed record Evidence(DateTimeOffset Time, EvidenceKind Kind, NodeId Witness);

/// <summary>
/// The reasons for a member's state as this node sees it: failed probes, accusations and their results. An accusation is a node's report that it suspects the
/// member is dead.
/// </summary>
/// <param name="Member">The member.</param>
/// <param name="Since">The time at which the member entered its current state.</param>
/// <param name="Evidence">The most recent observations (at most 32), oldest first. Empty for a member that never failed a probe.</param>
/// <param name="Accusers">The nodes that accused the member of being dead, in order of accusation, without duplicates.</param>
/// <param name="DeclaredDeadBy">The node that declared the member dead, or null.</param>
public sealed record Explanation(
    ClusterMember Member,
    DateTimeOffset Since,
    ImmutableArray<Evidence> Evidence,
    ImmutableArray<NodeId> Accusers,
    NodeId? DeclaredDeadBy)
{
    /// <summary>Formats the explanation as human-readable text.</summary>
    /// <returns>The member and its state, and then one line for each observation.</returns>
    public override string ToString() =>
        string.Join($"{Environment.NewLine}  ", [string.Create(CultureInfo.InvariantCulture, $"{Member} since {Since:HH:mm:ss.fff}"), .. DescribeEvidence()]);

    /// <summary>Describes a piece of evidence, without its time.</summary>
    internal string Describe(Evidence item) => $"{Describe(item.Kind)} ({(item.Witness == Member.Id ? "the member itself" : item.Witness.DisplayName)})";

    /// <summary>Gets one line for each piece of evidence.</summary>
    internal IEnumerable<string> DescribeEvidence() =>
        Evidence.Select(item => string.Create(CultureInfo.InvariantCulture, $"{item.Time:HH:mm:ss.fff} {Describe(item)}"));

    private static string Describe(EvidenceKind kind) => kind switch
    {
        EvidenceKind.DirectProbeTimedOut => "did not answer a direct probe",
        EvidenceKind.IndirectProbeFailed => "did not answer a probe that a helper sent on behalf of this node",
        EvidenceKind.IndirectProbeUnanswered => "a helper that was asked to probe it did not answer",
        EvidenceKind.StreamProbeTimedOut => "did not answer a probe over TCP",
        EvidenceKind.StreamProbeRefused => "refused a TCP connection",
        EvidenceKind.Accused => "was accused",
        EvidenceKind.SuspicionExpired => "did not refute in time and was declared dead",
        EvidenceKind.DeathAnnounced => "was announced dead",
        EvidenceKind.Refuted => "refuted a suspicion or a report of its death",
        EvidenceKind.Replaced => "was replaced by a newer process",
        EvidenceKind.LeaveAnnounced => "announced that it left",
        _ => kind.ToString(),
    };
}
