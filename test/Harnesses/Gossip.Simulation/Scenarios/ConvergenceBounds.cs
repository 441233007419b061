using Gossip.Swim;

namespace Gossip.Simulation;

/// <summary>
/// Computes the longest time until all nodes agree, from the protocol's constants. Each bound is the sum of the necessary steps, in a network without
/// loss.
/// </summary>
internal sealed class ConvergenceBounds(SimWorld world)
{
    /// <summary>The lowest number of statements with tags and metadata that fit into one datagram.</summary>
    private const int RumoursPerDatagram = 6;

    /// <summary>The lowest number of statements without tags and metadata that fit into one datagram.</summary>
    private const int StatementsPerDatagram = 20;

    /// <summary>The longest time until the next view exchange that a node starts, in intervals.</summary>
    private const double LongestSyncWait = 1.5;

    /// <summary>
    /// The number of view exchanges until a node has an update that rumours missed. After the rumours, all but a few members have it. A second
    /// exchange is needed only if the first partner lacks it, too.
    /// </summary>
    private const int SyncRounds = 2;

    /// <summary>The number of packets in a row for a dial, a join and a view exchange.</summary>
    private const int WaysToCompare = 10;

    /// <summary>
    /// The number of regular gossip rounds until the nodes that the first rounds missed have a rumour. Each member sends it to three others in each
    /// round.
    /// </summary>
    private const int RegularRounds = 1;

    /// <summary>An exponential delay exceeds this multiple of its mean once in 10^9 cases.</summary>
    private const int JitterTail = 20;

    /// <summary>The sum of <see cref="WaysToCompare"/> delays exceeds this multiple of the mean as rarely.</summary>
    private const int JitterTailOfExchange = 42;

    /// <summary>The sum of the delays of a rumour exceeds this multiple of the mean once in a thousand cases. Such a rumour counts as missed.</summary>
    private const int JitterTailOfSpread = 13;

    /// <summary>A bound may be exceeded by chance in one of this many runs.</summary>
    private const double Rare = 1e-5;

    /// <summary>
    /// The longest time from a random moment to the next contact with a dead member, in intervals. Contacts are one to two intervals apart.
    /// </summary>
    private const double LongestContactWait = 1.5;

    /// <summary>The deviation of the mean of a few detections from the expected value.</summary>
    private const double MeanMargin = 1.5;

    private readonly ProtocolTiming _timing = world.Setup.Timing;

    private int Nodes => world.Setup.Nodes;

    /// <summary>The longest delay of one packet.</summary>
    private TimeSpan Way
    {
        get
        {
            var conditions = world.Setup.Conditions;
            return conditions.Latency + conditions.LatencySpread + (conditions.Jitter * JitterTail);
        }
    }

    private TimeSpan Exchange
    {
        get
        {
            var conditions = world.Setup.Conditions;
            return ((conditions.Latency + conditions.LatencySpread) * WaysToCompare) + (conditions.Jitter * JitterTailOfExchange);
        }
    }

    /// <summary>
    /// The time until a rumour has reached all nodes. Nodes forward it at once, so nearly all have it after a few delays, and the others after some
    /// regular rounds.
    /// </summary>
    private TimeSpan Spread
    {
        get
        {
            var conditions = world.Setup.Conditions;
            var hops = 1 + Math.Ceiling(Math.Log(Nodes) / Math.Log(_timing.GossipFanout + 1));
            return ((conditions.Latency + conditions.LatencySpread) * hops)
                + (conditions.Jitter * JitterTailOfSpread)
                + (_timing.GossipInterval * RegularRounds);
        }
    }

    /// <summary>The longest time that a rumour waits for earlier ones.</summary>
    private TimeSpan Queueing(int news)
    {
        var rounds = Math.Floor((double)news * _timing.RetransmitLimit(Nodes) / (RumoursPerDatagram * _timing.GossipFanout));
        return _timing.GossipInterval * Math.Min(rounds, RoundsToCompare);
    }

    /// <summary>
    /// With more updates, nodes exchange views instead. Each exchange with a random member squares the share of updates that a node lacks. So after
    /// log2 log2 n exchanges less than one member is missing.
    /// </summary>
    private double RoundsToCompare =>
        SyncSchedule.GapSpacing * LongestSyncWait * (1 + Math.Ceiling(Math.Log2(Math.Log2(Math.Max(Nodes, 2)) + 1)));

    /// <summary>
    /// The time until statements about that many members have reached all nodes. Each packet carries the statements that were sent least often, as
    /// many as fit.
    /// </summary>
    private TimeSpan Statements(int news) => Spread * Math.Max(1, (double)news / StatementsPerDatagram);

    /// <summary>
    /// The time until rumours about <paramref name="news"/> members have reached all nodes: the wait of the last one for room, and its spread.
    /// </summary>
    public TimeSpan Rumours(int news) => Spread + Queueing(news);

    /// <summary>
    /// The time until a node that rumours missed has exchanged its view. The other bounds do not include it, because it happens in few runs. With it,
    /// they would be too long to find other faults.
    /// </summary>
    public TimeSpan Repair => (_timing.SyncInterval * LongestSyncWait * SyncRounds) + Exchange;

    /// <summary>The time until all nodes know a process that has started, or that was alone and has reached its seeds.</summary>
    public TimeSpan Join(int newcomers) => SeedJoining.RetryInterval + Presentation(newcomers);

    /// <summary>The time until all nodes know the members that a seed has admitted.</summary>
    public TimeSpan Presentation(int newcomers) => Exchange + Rumours(newcomers);

    /// <summary>The time until two separate groups have met at a seed that returned.</summary>
    public TimeSpan Meeting => SeedJoining.AbsentInterval + Join(Nodes);

    /// <summary>The time until all survivors know that <paramref name="victims"/> members died.</summary>
    public TimeSpan Detection(int victims) => _timing.DetectionBound(Nodes) + Queueing(victims) + (Way * 2);

    /// <summary>
    /// The mean time until all nodes know of one silent crash. On average, one member probes the dead one in each interval. So the needed accusers
    /// take that many intervals, and by chance half as many more.
    /// </summary>
    public TimeSpan MeanDetection =>
        (_timing.ProbeInterval * (_timing.SuspicionConfirmations + 1) * MeanMargin)
        + _timing.ProbeTimeout + _timing.IndirectTimeout + _timing.SuspicionMin(Nodes) + (_timing.SpreadTime(Nodes) * 2);

    /// <summary>
    /// The time until no running member is suspected or considered dead. An accused member learns it from the next member that it probes, and its
    /// refutation spreads. Its own accusations of others spread and are refuted, too.
    /// </summary>
    public TimeSpan Refutation(int accused) => _timing.ProbeInterval + (Way * 2) + (Statements(accused) * 2);

    /// <summary>The time until no resumed member is suspected. It reads the accusations first, and its refutation spreads.</summary>
    public TimeSpan Awakening(int accused) => Statements(accused);

    /// <summary>
    /// The time until two halves are one again, after they considered each other dead for up to <paramref name="longest"/>. The first contact between
    /// them exchanges their views. Then the accusations of each half spread, and their refutations.
    /// </summary>
    public TimeSpan Healing(TimeSpan longest)
    {
        var pairs = 2.0 * (Nodes / 2) * (Nodes - (Nodes / 2)); // either side may start the contact
        var wait = Reconnector.Interval(_timing, longest) * LongestContactWait;
        return (wait * (1 - Math.Pow(Rare, 1 / pairs))) + Exchange + (Statements(Nodes) * 2);
    }

    /// <summary>
    /// The time until all nodes consider members alive that they considered dead for up to <paramref name="longest"/>. A member contacts them, and
    /// their refutations spread. Suspicions that came with the contact are refuted, too.
    /// </summary>
    public TimeSpan Reunion(TimeSpan longest) =>
        (2 * Reconnector.Interval(_timing, longest)) + (Rumours(Nodes) * 2) + Exchange;

    /// <summary>The time until the last update and the refutation of the last suspicion have spread, after packets were lost.</summary>
    public TimeSpan Settling => Spread * 2;

    /// <summary>The time until suspicions and false deaths have ended, after errors. No death is older than <paramref name="longest"/>.</summary>
    public TimeSpan Recovery(TimeSpan longest) => Reunion(longest) + SeedJoining.RetryInterval;
}
