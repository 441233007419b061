namespace Gossip.Paxos;

/// <summary>The timing of a <see cref="RegisterClient"/>. It affects only speed, not correctness.</summary>
internal sealed record ClientTiming
{
    /// <summary>
    /// The shortest time that the client waits for an answer. After it, a read asks again, and a change leaves a node that is known to be unreachable.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMilliseconds(150);

    /// <summary>
    /// The time without progress after which the client asks another proposer to take over. TCP needs 200 ms to resend a packet, and every needless takeover
    /// extends all leases. The time also determines how long writes stall when the coordinator's host vanishes. A killed process is detected sooner, because
    /// its connections close.
    /// </summary>
    public TimeSpan TakeoverTimeout { get; init; } = TimeSpan.FromMilliseconds(600);

    /// <summary>
    /// The further wait before a takeover, if the client's own links may be the trouble. After an outage, it lets a new connection to the coordinator repeat
    /// its first packet, which takes a second.
    /// </summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(1.5);

    /// <summary>How long a coordinator has to answer on another connection after one has ended. A killed process on a running host refuses sooner.</summary>
    public TimeSpan RedialTime { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The maximum timeout. The timeout doubles after each unanswered attempt, up to this value.</summary>
    public TimeSpan TimeoutMax { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The minimum delay before a retry when a proposer answers that it is busy. Random jitter of up to the same length is added.</summary>
    public TimeSpan BusyDelay { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <inheritdoc cref="SlowLinkLimits.MaxBypassedBytes"/>
    public int MaxBypassedBytes { get; init; } = SlowLinkLimits.MaxBypassedBytes;
}
