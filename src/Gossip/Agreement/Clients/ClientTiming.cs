namespace Gossip.Agreement;

/// <summary>The timing of a client. It only affects speed.</summary>
internal sealed record ClientTiming
{
    /// <summary>
    /// The time without an answer after which the client asks another proposer to take over. It is much longer than a commit usually takes. It also
    /// determines how long the cluster waits when the host of its coordinator vanishes. A killed process is detected earlier, by its closed
    /// connections.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMilliseconds(150);

    /// <summary>
    /// Replaces <see cref="Timeout"/> when a voter only checks that the coordinator runs. It is longer, because such checks are frequent, and each needless
    /// takeover prolongs all leases.
    /// </summary>
    public TimeSpan ProbeTimeout { get; init; } = TimeSpan.FromMilliseconds(600);

    /// <summary>The limit of the timeout, which doubles after each attempt without an answer.</summary>
    public TimeSpan TimeoutMax { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The shortest pause after a busy answer. A random part of up to the same length is added.</summary>
    public TimeSpan BusyDelay { get; init; } = TimeSpan.FromMilliseconds(50);
}
