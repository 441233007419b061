namespace Gossip.Paxos;

/// <summary>
/// The timing of a succession, in which a new register (the successor) replaces one that has lost its majority permanently. The delays do not prove the loss.
/// They leave time for messages that would disprove it.
/// </summary>
internal sealed record QuorumRecoveryTiming
{
    /// <summary>
    /// How long a loss must stay proven before a node votes for a successor. This gives gossip time to report a newer list of voters, which would disprove the
    /// loss.
    /// </summary>
    public TimeSpan LossDelay { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time added to <see cref="LossDelay"/> if nodes that could vote are unreachable, because they may be on a newer list of voters.</summary>
    public TimeSpan MissingDelay { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// How long a survey or a manual recovery waits for a member that sends nothing. The survey then omits that member, and the recovery is refused.
    /// </summary>
    public TimeSpan CopyTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// The time after a proven loss during which operators cannot recover the table, because the bootstrap nodes may be about to create a successor. It covers
    /// <see cref="LossDelay"/>, <see cref="MissingDelay"/> and the time to create the successor.
    /// </summary>
    public TimeSpan RecoveryDelay { get; init; } = TimeSpan.FromSeconds(90);

    /// <summary>The interval at which unanswered requests are resent.</summary>
    public TimeSpan RetryInterval { get; init; } = TimeSpan.FromMilliseconds(500);
}
