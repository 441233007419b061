namespace Gossip.Engine;

/// <summary>All periods, factors and formulas of the membership protocol. The engine runs on them, and the simulator computes its bounds from them.</summary>
internal sealed record ProtocolTiming
{
    /// <summary>The time between the starts of two probes (SWIM §3.1: the protocol period).</summary>
    public required TimeSpan ProbeInterval { get; init; }

    /// <summary>The time that a direct probe may take before other members are asked to probe too.</summary>
    public required TimeSpan ProbeTimeout { get; init; }

    /// <summary>The time that indirect and stream probes may take after the direct one failed.</summary>
    public required TimeSpan IndirectTimeout { get; init; }

    /// <summary>The time that helpers have after the stream probe was refused.</summary>
    public TimeSpan RefusalTimeout => IndirectTimeout / RefusedDivisor;

    /// <summary>The number of members that are asked to probe a member that did not answer (SWIM §3.1: k).</summary>
    public int IndirectProbes { get; init; } = 3;

    /// <summary>The factor of the shortest suspicion; see <see cref="SuspicionMin"/>.</summary>
    public required double SuspicionMultiplier { get; init; }

    /// <summary>How many times longer a suspicion lasts when no other member confirms it (Lifeguard §IV-B: α/β).</summary>
    public int SuspicionMaxMultiplier { get; init; } = 6;

    /// <summary>The number of independent accusers, besides the first, that shorten a suspicion to its minimum (Lifeguard §IV-B: K).</summary>
    public int SuspicionConfirmations { get; init; } = 2;

    /// <summary>The worst local health score. A score s makes probing (s + 1) times slower (Lifeguard §IV-A: S).</summary>
    public int AwarenessMax { get; init; } = 8;

    /// <summary>The time between two rounds of rumours, while there are any.</summary>
    public required TimeSpan GossipInterval { get; init; }

    /// <summary>The number of members that receive rumours in each round.</summary>
    public int GossipFanout { get; init; } = 3;

    /// <summary>The constant c in ⌈ln n⌉ + c, the number of times that one of n members sends a rumour; see <see cref="RetransmitLimit"/>.</summary>
    public int RetransmitMargin { get; init; } = 6;

    /// <summary>The average time between two view exchanges that a node starts with a random member in a quiet cluster. Changes shorten it.</summary>
    public required TimeSpan SyncInterval { get; init; }

    /// <summary>The shortest time between two attempts to contact one dead member.</summary>
    public required TimeSpan ReconnectMin { get; init; }

    /// <summary>The longest interval between two attempts to contact one dead member. A random delay of up to the same length is added.</summary>
    public TimeSpan ReconnectMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The time that a join may take before it counts as failed.</summary>
    public required TimeSpan JoinTimeout { get; init; }

    /// <summary>How long dead and left members are remembered.</summary>
    public TimeSpan TombstoneRetention { get; init; } = TimeSpan.FromHours(24);

    /// <summary>
    /// How long a node remembers that it deleted a tag or a metadata key. A member that was away for longer receives all remaining ones
    /// instead of the changes.
    /// </summary>
    public TimeSpan FactTombstoneRetention { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Processes on one machine, and tests.</summary>
    public static ProtocolTiming Local { get; } = new()
    {
        ProbeInterval = TimeSpan.FromMilliseconds(200),
        ProbeTimeout = TimeSpan.FromMilliseconds(100),
        IndirectTimeout = TimeSpan.FromMilliseconds(100),
        SuspicionMultiplier = 2,
        GossipInterval = TimeSpan.FromMilliseconds(50),
        SyncInterval = TimeSpan.FromSeconds(5),
        ReconnectMin = TimeSpan.FromMilliseconds(500),
        JoinTimeout = TimeSpan.FromSeconds(2),
    };

    /// <summary>One data centre: round trips of a few milliseconds, pauses of a few hundred.</summary>
    public static ProtocolTiming Lan { get; } = new()
    {
        ProbeInterval = TimeSpan.FromSeconds(1),
        ProbeTimeout = TimeSpan.FromMilliseconds(300),
        IndirectTimeout = TimeSpan.FromMilliseconds(450),
        SuspicionMultiplier = 1,
        GossipInterval = TimeSpan.FromMilliseconds(200),
        SyncInterval = TimeSpan.FromSeconds(30),
        ReconnectMin = TimeSpan.FromSeconds(1),
        JoinTimeout = TimeSpan.FromSeconds(5),
    };

    /// <summary>Several sites: round trips of up to a few hundred milliseconds.</summary>
    public static ProtocolTiming Wan { get; } = new()
    {
        ProbeInterval = TimeSpan.FromSeconds(3),
        ProbeTimeout = TimeSpan.FromMilliseconds(1200),
        IndirectTimeout = TimeSpan.FromMilliseconds(1600),
        SuspicionMultiplier = 2,
        GossipInterval = TimeSpan.FromMilliseconds(500),
        SyncInterval = TimeSpan.FromSeconds(60),
        ReconnectMin = TimeSpan.FromSeconds(3),
        JoinTimeout = TimeSpan.FromSeconds(10),
    };

    /// <summary>Gets the timing of a profile.</summary>
    public static ProtocolTiming For(GossipProfile profile) => profile switch
    {
        GossipProfile.Local => Local,
        GossipProfile.Lan => Lan,
        GossipProfile.Wan => Wan,
        _ => throw new ArgumentOutOfRangeException(nameof(profile), profile, "Choose GossipProfile.Local, Lan or Wan."),
    };

    /// <summary>The number of times that one node sends one rumour: ⌈ln n⌉ + c.</summary>
    /// <remarks>
    /// When each of n members sends it to ln n + c random others, all receive it with a probability of e^(-e^-c) (Kermarrec, Massoulié and
    /// Ganesh, 2003). With the margin of 6, one rumour of 400 misses a member, which then waits for a view exchange or for a suspicion of
    /// its own. A multiple of the logarithm, as in SWIM §4.1, is too little for a few members and more than needed for many.
    /// </remarks>
    public int RetransmitLimit(int members) => (int)Math.Ceiling(Math.Log(Math.Max(1, members))) + RetransmitMargin;

    /// <summary>
    /// The shortest suspicion. It grows with log n, because the accusation and its refutation need that many rounds to spread (SWIM §4.2,
    /// Lifeguard §IV-B).
    /// </summary>
    public TimeSpan SuspicionMin(int members) => ProbeInterval * (SuspicionMultiplier * Math.Max(1, Math.Log10(Math.Max(1, members))));

    /// <summary>The longest suspicion, which applies when no other member confirms it.</summary>
    public TimeSpan SuspicionMax(int members) => SuspicionMin(members) * SuspicionMaxMultiplier;

    /// <summary>The number of confirmations that can shorten a suspicion. The accused and the first accuser cannot confirm.</summary>
    public int ConfirmationsNeeded(int members) => Math.Clamp(members - 2, 0, SuspicionConfirmations);

    /// <summary>The longest suspicion of a member that answers no datagram while its host refuses streams.</summary>
    /// <remarks>
    /// Silence can be a pause of the member or a fault of the prober, so it takes several accusers. A refusal is neither: a paused process
    /// still accepts connections, and a prober that receives a refusal is healthy. The remaining time only lets an answer arrive on another
    /// path. That takes one round trip, not the spread to all members.
    /// </remarks>
    public TimeSpan RefusedSuspicion(int members) => SuspicionMin(members) / RefusedDivisor;

    /// <summary>
    /// The expected time until a rumour reaches all members: the rounds of push gossip, ln n / ln(fanout + 1), and as many again for the
    /// last few members (Karp et al. 2000).
    /// </summary>
    public TimeSpan SpreadTime(int members) => GossipInterval * Math.Ceiling(2 * Math.Log(Math.Max(2, members)) / Math.Log(GossipFanout + 1));

    /// <summary>The time within which all live members know of a crash, without packet loss and except in one of 10^5 cases.</summary>
    /// <remarks>
    /// A member accuses the crashed one, the suspicion ends, and both facts spread. Further accusers shorten the suspicion, but it takes longer until
    /// they have all probed the member. The formula uses the number of accusers that gives the earliest end.
    /// </remarks>
    public TimeSpan DetectionBound(int members)
    {
        var first = PeriodsUntilAccused(1, members);
        var suspected = (ProbeInterval * first) + SuspicionWith(0, members);
        for (var confirmations = 1; confirmations <= ConfirmationsNeeded(members); confirmations++)
        {
            var confirmed = ProbeInterval * PeriodsUntilAccused(confirmations + 1, members);
            var shortened = (ProbeInterval * first) + SuspicionWith(confirmations, members);
            var ended = confirmed > shortened ? confirmed : shortened;
            suspected = ended < suspected ? ended : suspected;
        }

        return suspected + ProbeTimeout + IndirectTimeout + (SpreadTime(members) * 2);
    }

    /// <summary>The length of a suspicion with a number of confirmations.</summary>
    private TimeSpan SuspicionWith(int confirmations, int members) => TimeSpan.FromTicks(
        Suspicion.Length(SuspicionMin(members).Ticks, SuspicionMax(members).Ticks, confirmations, ConfirmationsNeeded(members)));

    /// <summary>The number of periods after which <paramref name="accusers"/> members have probed a given member, except in one of 10^5 cases.</summary>
    /// <remarks>
    /// With round-robin probing each of n members does so within 2n - 1 periods (SWIM §4.3). On average one of them does so in each period,
    /// so their number after t periods is a Poisson variable with mean t.
    /// </remarks>
    private static int PeriodsUntilAccused(int accusers, int members)
    {
        var longest = (2 * members) - 1;
        for (var periods = 1; periods < longest; periods++)
        {
            double term = Math.Exp(-periods), fewer = 0;
            for (var i = 0; i < accusers; i++)
            {
                fewer += term;
                term *= (double)periods / (i + 1);
            }

            if (fewer < Rare)
            {
                return periods;
            }
        }

        return longest;
    }

    private const double Rare = 1e-5;
    private const int RefusedDivisor = 2;
}
