namespace Gossip.Agreement;

/// <summary>
/// Tracks whether the node's register has lost a majority of its voters for good. Once the proof of that loss has held for long enough, the loss is final, and
/// a new register (a successor) may be created. Pure (no I/O or clocks).
/// </summary>
internal sealed class QuorumLossMonitor(SuccessionTiming timing, string name)
{
    private Guid _incarnation;
    private QuorumLoss? _loss;
    private long _provenSince = long.MaxValue;

    /// <summary>Whether there is currently proof that the register can never decide again.</summary>
    public bool IsProven => _loss?.IsProven == true;

    /// <summary>
    /// Whether the majority may be lost, even if that is not proven yet. The proof comes only when nodes with new stores learn that their previous stores
    /// were voters.
    /// </summary>
    public bool IsSuspected => _loss?.IsSuspected == true;

    /// <summary>Whether the loss is final: its proof has held for long enough, or this node has already voted for a successor.</summary>
    public bool IsFinal { get; private set; }

    /// <summary>The reason why this node does not vote for a successor yet.</summary>
    public string WaitReason { get; private set; } = "";

    /// <summary>
    /// Updates the state. Returns true when the loss becomes final. The proof must hold for a while first, because a lost voter may already have been replaced,
    /// with gossip about the replacement still spreading.
    /// </summary>
    /// <param name="now">The time.</param>
    /// <param name="incarnation">The register.</param>
    /// <param name="loss">The current assessment of the register's acceptors.</param>
    /// <param name="hasVotedForSuccessor">Whether this node's store has already voted for a successor because the current voters were lost.</param>
    public bool Update(long now, Guid incarnation, QuorumLoss loss, bool hasVotedForSuccessor)
    {
        var (wasProven, wasFinal) = incarnation == _incarnation ? (IsProven, IsFinal) : (false, false);
        (_incarnation, _loss) = (incarnation, loss);

        // The delays begin anew while a member opens its store, so that it has time to return if it is restarted meanwhile.
        _provenSince = !loss.IsProven ? long.MaxValue : wasProven && loss.Opening is null ? _provenSince : now;
        var delay = timing.LossDelay + (loss.Unreachable.IsEmpty ? TimeSpan.Zero : timing.MissingDelay);
        IsFinal = hasVotedForSuccessor || (loss.IsProven && now - _provenSince >= delay.Ticks);
        WaitReason = !loss.IsProven || IsFinal ? ""
            : loss.Opening is { } opening ? RegisterCopySearch.DescribeAwaited(opening, name)
            : loss.Unreachable.IsEmpty ? "this node is waiting in case another member knows a newer list of voters"
            : $"{string.Join(", ", loss.Unreachable)} cannot be reached and may know a newer list of voters, "
                + "so this node waits a little longer";
        return IsFinal && !wasFinal;
    }

    /// <summary>Gets how long the proof of the loss has held, or null if the loss is not proven.</summary>
    public TimeSpan? ProvenFor(long now) => IsProven ? TimeSpan.FromTicks(now - _provenSince) : null;

    public void Clear()
    {
        (_loss, _provenSince, IsFinal, WaitReason) = (null, long.MaxValue, false, "");
    }
}
