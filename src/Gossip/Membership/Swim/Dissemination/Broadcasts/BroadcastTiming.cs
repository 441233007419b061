namespace Gossip.Swim;

/// <summary>
/// The intervals and timeouts of broadcast repair. Nodes send each other digests (lists) of the broadcasts that they keep, and request the ones that they
/// missed.
/// </summary>
/// <param name="Timing">The timing of the membership protocol.</param>
/// <param name="Window">How long broadcasts are kept. Zero turns repair off.</param>
internal sealed record BroadcastTiming(ProtocolTiming Timing, TimeSpan Window)
{
    private const int ShortestRounds = 2;
    private const int LongestDivisor = 8;
    private const int FetchPeriods = 2;

    /// <summary>
    /// The longest wait for a member from which frames keep arriving. They may be other frames, because a member that lacks a broadcast does not say so. Four
    /// broadcasts of the largest size take almost this long at 10 Mbit/s.
    /// </summary>
    public static readonly TimeSpan LongestFetch = TimeSpan.FromSeconds(15);

    /// <summary>The delay between a new broadcast and the next digest. By then, rumours have reached nearly all members.</summary>
    public TimeSpan ShortestInterval => Timing.GossipInterval * ShortestRounds;

    /// <summary>
    /// The maximum interval between two digests while a node keeps any broadcast. The interval is short enough to list each broadcast in several digests, in
    /// case some digests are lost.
    /// </summary>
    public TimeSpan LongestInterval => TimeSpan.FromTicks(Math.Max(ShortestInterval.Ticks, Math.Min(Window.Ticks / LongestDivisor, Timing.SyncInterval.Ticks)));

    /// <summary>The timeout of a request that is sent as a datagram. It equals the probe timeout.</summary>
    public TimeSpan AnswerTimeout => Timing.ProbeTimeout;

    /// <summary>
    /// The timeout of a request that is sent over a connection, for example for a large broadcast. When the request times out, another member is asked. The
    /// timeout is generous, because a delay costs less than transferring the bytes twice.
    /// </summary>
    public TimeSpan FetchTimeout => Timing.ProbeInterval * FetchPeriods;

    /// <summary>
    /// Gets the time that a broadcast needs to reach all members. During this time, this node sends no broadcast that would evict it from the window.
    /// </summary>
    public TimeSpan SpreadTime(int members) => Timing.SpreadTime(members);
}
