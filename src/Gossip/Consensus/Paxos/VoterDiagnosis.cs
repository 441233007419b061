namespace Gossip.Paxos;

/// <summary>The state of a voter as one node sees it.</summary>
/// <param name="State">The state.</param>
/// <param name="Trouble">Describes the voter's problem, if any.</param>
internal readonly record struct VoterDiagnosis(TableVoterState State, string Trouble)
{
    public static VoterDiagnosis Serving { get; } = new(TableVoterState.Serving, "");

    /// <summary>Whether the voter runs, and <see cref="Trouble"/> names a remedy that is neither a restart nor a recovery.</summary>
    public bool HasOwnRemedy { get; init; }
}
