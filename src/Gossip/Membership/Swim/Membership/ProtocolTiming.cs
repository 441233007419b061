namespace Gossip.Swim;

/// <summary>
/// All intervals, factors and formulas of the membership protocol. The engine uses them, and the simulator derives its expected bounds from them.
/// </summary>
internal sealed record ProtocolTiming
{
    /// <summary>The time between the starts of two probes (SWIM §3.1: the protocol period).</summary>
    public required TimeSpan ProbeInterval { get; init; }

    /// <summary>The timeout of a direct probe. After it, other members (helpers) are asked to probe the target too.</summary>
    public required TimeSpan ProbeTimeout { get; init; }

    /// <summary>The timeout of the probes that follow a failed direct probe: those by helpers, and one over a connection.</summary>
    public required TimeSpan IndirectTimeout { get; init; }

    /// <summary>How much longer a probe waits for its helpers once the target's machine has refused a connection.</summary>
    public TimeSpan RefusalTimeout { get => field == default ? IndirectTimeout / RefusedDivisor : field; private init; }

    /// <summary>
    /// The time between two steps of a check for blocked datagrams (<see cref="DatagramPaths"/>). It is at least 200 ms, so that a check outlasts a burst of
    /// losses.
    /// </summary>
    public TimeSpan PathCheckStep => TimeSpan.FromMilliseconds(Math.Max(200, ProbeTimeout.TotalMilliseconds / 3));

    /// <summary>The number of members that are asked to probe a member that did not answer (SWIM §3.1: k).</summary>
    public int IndirectProbes { get; init; } = 3;

    /// <summary>The factor that scales the shortest suspicion. See <see cref="SuspicionMin"/>.</summary>
    public required double SuspicionMultiplier { get; init; }

    /// <summary>How many times longer than its minimum a suspicion lasts when no other member confirms it (Lifeguard §IV-B: α/β).</summary>
    public int SuspicionMaxMultiplier { get; init; } = 6;

    /// <summary>
    /// The number of confirmations that shorten a suspicion to its minimum (Lifeguard §IV-B: K). A confirmation is an independent accusation after the
    /// first.
    /// </summary>
    public int SuspicionConfirmations { get; init; } = 2;

    /// <summary>The worst local health score. A score s makes probing (s + 1) times slower (Lifeguard §IV-A: S).</summary>
    public int AwarenessMax { get; init; } = 8;

    /// <summary>The time between two rounds of rumours, while any rumours are queued.</summary>
    public required TimeSpan GossipInterval { get; init; }

    /// <summary>The number of members that receive rumours in each round.</summary>
    public int GossipFanout { get; init; } = 3;

    /// <summary>
    /// The constant c in ⌈ln n⌉ + c, which is how often a node sends each rumour in a cluster of n members. See <see cref="RetransmitLimit"/>.
    /// </summary>
    public int RetransmitMargin { get; init; } = 6;

    /// <summary>
    /// The average time between two periodic view exchanges that a node starts while the cluster is quiet. After a change, exchanges are more frequent.
    /// </summary>
    public required TimeSpan SyncInterval { get; init; }

    /// <summary>The shortest time between two attempts to contact one dead member.</summary>
    public required TimeSpan ReconnectMin { get; init; }

    /// <summary>The longest time between two calls of a small cluster to an absent seed. A first start waits for a few of them, so it is short.</summary>
    public TimeSpan CallInterval => ReconnectMin / 10;

    /// <summary>
    /// The longest interval between two attempts to contact one dead member, not counting jitter. Jitter can make the interval up to twice as long.
    /// </summary>
    public TimeSpan ReconnectMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The time that a join may take before it counts as failed.</summary>
    public required TimeSpan JoinTimeout { get; init; }

    /// <summary>How long dead and left members are remembered.</summary>
    public TimeSpan TombstoneRetention { get; init; } = TimeSpan.FromHours(24);

    /// <summary>
    /// How long a node remembers that it deleted a tag or a metadata key. A member that was unreachable for longer receives all of the node's current tags
    /// and metadata instead of the changes.
    /// </summary>
    public TimeSpan MetadataTombstoneRetention { get; init; } = TimeSpan.FromHours(1);

    /// <summary>The timing for processes on one machine, and for tests.</summary>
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

    /// <summary>The timing for one data centre, with round trips of a few milliseconds and process pauses of a few hundred milliseconds.</summary>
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

    /// <summary>The timing for several sites, with round trips of up to a few hundred milliseconds.</summary>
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

    /// <summary>Gets a timing that waits this long for a silent member, but no longer than before for one that refuses connections.</summary>
    public ProtocolTiming WithSilenceTimeout(TimeSpan? timeout) =>
        timeout is { } silence ? this with { IndirectTimeout = silence, RefusalTimeout = RefusalTimeout } : this;

    /// <summary>The number of times that one node sends one rumour: ⌈ln n⌉ + c.</summary>
    /// <remarks>
    /// If each of n members sends a rumour to ln n + c random others, all receive it with probability e^(-e^-c) (Kermarrec, Massoulié and Ganesh, 2003).
    /// With c = 6, about one rumour in 400 misses a member. That member catches up at a view exchange, or detects a failure with its own probes. A multiple
    /// of the logarithm, as in SWIM §4.1, is too low for small clusters and higher than needed for large ones.
    /// </remarks>
    public int RetransmitLimit(int members) => (int)Math.Ceiling(Math.Log(Math.Max(1, members))) + RetransmitMargin;

    /// <summary>
    /// The minimum duration of a suspicion. It grows with log n, as does the time that the accusation and its refutation need to spread (SWIM §4.2,
    /// Lifeguard §IV-B).
    /// </summary>
    public TimeSpan SuspicionMin(int members) => ProbeInterval * (SuspicionMultiplier * Math.Max(1, Math.Log10(Math.Max(1, members))));

    /// <summary>The maximum duration of a suspicion, which applies if no other member confirms it.</summary>
    public TimeSpan SuspicionMax(int members) => SuspicionMin(members) * SuspicionMaxMultiplier;

    /// <summary>The number of confirmations that can shorten a suspicion. The accused and the first accuser cannot confirm.</summary>
    public int ConfirmationsNeeded(int members) => Math.Clamp(members - 2, 0, SuspicionConfirmations);

    /// <summary>The maximum duration of a suspicion if the member answers no datagrams and its machine refuses connections.</summary>
    /// <remarks>
    /// Silence alone may mean that the member is paused or that the prober is faulty, so normally only further accusers shorten a suspicion. A refused
    /// connection rules out both explanations: a paused process still accepts connections, and a prober that receives a refusal has a working network. The
    /// suspicion only has to last until a refutation can arrive on another path. That takes one round trip, not the time to reach all members.
    /// </remarks>
    public TimeSpan SuspicionAfterRefusal(int members) => SuspicionMin(members) / RefusedDivisor;

    /// <summary>
    /// The expected time until a rumour reaches all members. Push gossip needs ln n / ln(fanout + 1) rounds to reach most members, and as many again for
    /// the last few (Karp et al. 2000).
    /// </summary>
    public TimeSpan SpreadTime(int members) => GossipInterval * Math.Ceiling(2 * Math.Log(Math.Max(2, members)) / Math.Log(GossipFanout + 1));

    private const int RefusedDivisor = 2;
}
