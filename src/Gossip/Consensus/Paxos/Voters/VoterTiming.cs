namespace Gossip.Paxos;

/// <summary>The timing of voter replacement. It affects only availability, not correctness.</summary>
internal sealed record VoterTiming
{
    /// <summary>The interval at which voters check each other.</summary>
    public TimeSpan Period { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a voter with durable storage may be missing before it is replaced. This is enough for a restart of its process or host.</summary>
    public TimeSpan DurableTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// How long a voter without durable storage may be missing before it is replaced. This is shorter than <see cref="DurableTimeout"/>, because such a voter
    /// loses its storage in a restart. If the voter is only disconnected, a longer wait does not help either.
    /// </summary>
    public TimeSpan VolatileTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a present voter may leave requests unanswered before it is replaced. Such silence suggests that its disk is hanging.</summary>
    public TimeSpan SilenceTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a voter acts on an operator's request to remove another one. The caller repeats the request while it waits, so a call that was given up has
    /// no late effect.
    /// </summary>
    public TimeSpan RemovalTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The interval at which a <see cref="StandbyReplica"/> asks for changes. The rest of a second remains for the answer and a disk flush.</summary>
    public TimeSpan StandbyPeriod { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Replaces <see cref="StandbyPeriod"/> while the register changes. The voter then still has the changes in its <see cref="BatchHistory"/>, and need not
    /// send the whole value.
    /// </summary>
    public TimeSpan BusyStandbyPeriod { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// How long a stopping node waits for the other voters to answer whether they are staying, before it asks again. The period covers a few round trips with a
    /// disk flush, which is also how long a new list of voters needs to take effect.
    /// </summary>
    public TimeSpan ShutdownCheckPeriod { get; init; } = TimeSpan.FromMilliseconds(150);

    /// <summary>How long a stopping node keeps asking the other voters whether they are staying. After that, it asks to be replaced as a voter.</summary>
    public TimeSpan ShutdownCheckTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Replaces <see cref="ShutdownCheckTimeout"/> once a voter is catching up, because that voter is silent while it writes to disk.</summary>
    public TimeSpan CatchUpTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a stopping node waits for a missing majority to return, and for nodes that have not yet reported whether they vote. It is also how long a
    /// restarted voter assumes that other voters are about to return.
    /// </summary>
    public TimeSpan ShutdownTimeout { get; init; } = TimeSpan.FromSeconds(2);
}
