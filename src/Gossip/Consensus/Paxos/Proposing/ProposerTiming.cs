namespace Gossip.Paxos;

/// <summary>The timing of a proposer. It does not affect correctness.</summary>
internal sealed record ProposerTiming
{
    /// <summary>
    /// The time after which an unanswered request to an acceptor is first resent. It is many times longer than a round trip including a disk flush, so that
    /// an acceptor with a slow disk is not asked twice.
    /// </summary>
    public TimeSpan ResendInterval { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The value at which the resend interval of a phase stops doubling.</summary>
    public TimeSpan ResendIntervalMax { get; init; } = TimeSpan.FromMilliseconds(1600);

    /// <summary>
    /// The initial upper limit of the backoff after a lost ballot. The limit doubles with each further loss. The backoff is a random time below the limit, so
    /// that two competing proposers soon stop colliding.
    /// </summary>
    public TimeSpan BackoffMin { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>The value at which the upper limit of the backoff stops doubling.</summary>
    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromMilliseconds(640);

    /// <summary>How long another proposer counts as active after its last round.</summary>
    public TimeSpan LeaderTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>How long new voters have to acknowledge the register's value. After that, the change of the voters fails.</summary>
    public TimeSpan StageTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time after which the value is resent to a new voter. It is longer than <see cref="ResendInterval"/>, because the value can be large.
    /// </summary>
    public TimeSpan StageResendInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long the results of an idle client session are kept to answer retries. It is twice the longest timeout of a change. A later retry is refused.
    /// </summary>
    public TimeSpan SessionRetention { get; init; } = TimeSpan.FromMinutes(4);
}
