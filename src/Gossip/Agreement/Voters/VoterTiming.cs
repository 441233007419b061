namespace Gossip.Agreement;

/// <summary>The timing of changes of the voters. It only affects availability.</summary>
internal sealed record VoterTiming
{
    /// <summary>The interval at which voters check each other.</summary>
    public TimeSpan Period { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The time for which an acceptor with a durable store may be missing. A restart of the process or its host takes less.</summary>
    public TimeSpan DurableTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The time for which an acceptor without a durable store may be missing. If its process died it never comes back, and if it is disconnected, a
    /// longer wait does not help.
    /// </summary>
    public TimeSpan VolatileTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The time for which a present acceptor may leave requests unanswered, because its disk hangs.</summary>
    public TimeSpan SilenceTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The time for the other acceptors to tell a stopping node whether they stay: some round trips with a flush, which a new epoch also needs to
    /// open.
    /// </summary>
    public TimeSpan ShutdownCheckPeriod { get; init; } = TimeSpan.FromMilliseconds(150);

    /// <summary>
    /// The longest time for which a stopping node asks the other acceptors whether they stay. After that, another node replaces it as a voter.
    /// </summary>
    public TimeSpan ShutdownCheckTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The time for which a stopping node waits for a missing majority, and for nodes that have not reported yet whether they vote.
    /// </summary>
    public TimeSpan ShutdownTimeout { get; init; } = TimeSpan.FromSeconds(2);
}
