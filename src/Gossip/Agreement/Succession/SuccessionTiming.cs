namespace Gossip.Agreement;

/// <summary>The timing of a succession. It does not prove a loss, but leaves time for messages that would disprove it.</summary>
internal sealed record SuccessionTiming
{
    /// <summary>
    /// The time for which a loss must stay proven before a node votes for a successor. Within it, gossip brings reports of a later epoch.
    /// </summary>
    public TimeSpan LossDelay { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The additional time when nodes that could vote are unreachable, because they may be acceptors of a later epoch.</summary>
    public TimeSpan MissingDelay { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The time for members to report their copies of a lost register, and again for the member with the latest copy to send it.</summary>
    public TimeSpan CopyTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// The time after a proven loss during which operators cannot recover the table, because the bootstrap nodes may be about to create a successor.
    /// It covers their longest wait and the creation.
    /// </summary>
    public TimeSpan RecoveryDelay { get; init; } = TimeSpan.FromSeconds(90);

    /// <summary>The interval at which requests without an answer are repeated.</summary>
    public TimeSpan RetryInterval { get; init; } = TimeSpan.FromMilliseconds(500);
}
