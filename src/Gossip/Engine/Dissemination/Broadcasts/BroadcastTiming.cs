namespace Gossip.Engine;

/// <summary>The periods of broadcast repair, derived from the membership protocol and the window.</summary>
/// <param name="Timing">The timing of the membership protocol.</param>
/// <param name="Window">How long broadcasts are kept. Zero turns repair off.</param>
internal sealed record BroadcastTiming(ProtocolTiming Timing, TimeSpan Window)
{
    private const int ShortestRounds = 2;
    private const int LongestDivisor = 8;
    private const int FetchPeriods = 2;

    /// <summary>The wait for a digest after a change. By then, rumours have reached nearly all members.</summary>
    public TimeSpan ShortestInterval => Timing.GossipInterval * ShortestRounds;

    /// <summary>The longest time between two digests while a node keeps anything. It allows for several digests in a window, in case some are lost.</summary>
    public TimeSpan LongestInterval => TimeSpan.FromTicks(Math.Max(ShortestInterval.Ticks, Math.Min(Window.Ticks / LongestDivisor, Timing.SyncInterval.Ticks)));

    /// <summary>How long an answer with small broadcasts may take: as long as the answer to a probe.</summary>
    public TimeSpan AnswerTimeout => Timing.ProbeTimeout;

    /// <summary>
    /// How long a large broadcast may take before another member is asked. It is generous, because a delay costs less than sending the
    /// bytes twice.
    /// </summary>
    public TimeSpan FetchTimeout => Timing.ProbeInterval * FetchPeriods;

    /// <summary>The time that a broadcast needs to spread. Until then, this node holds back own broadcasts that would push it out of the window.</summary>
    public TimeSpan Settling(int members) => Timing.SpreadTime(members);
}
