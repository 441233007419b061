using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>The state that the parts of one <see cref="GossipEngine"/> share.</summary>
internal sealed class EngineContext
{
    private const int MaxRandomPicks = 8;

    /// <summary>How long a node counts as a newcomer after a join, in gossip intervals. Its first view exchange should end within this time.</summary>
    private const int NewcomerIntervals = 8;

    private Instant _newcomerUntil = Instant.LongAgo;

    public EngineContext(EngineOptions options, Outbox outbox)
    {
        Options = options;
        Outbox = outbox;
        Random = new SeededRandom(options.RandomSeed);
        Table = new MemberTable(options.MaxMembers, options.MetadataLimits, SeededRandom.Mix(options.RandomSeed));
        Awareness = new Awareness(options.Timing.AwarenessMax);
        Packets = new PacketComposer(this);
        Rumours = new Disseminator(this);
        Guard = new ClusterMergeGuard(this);
    }

    public EngineOptions Options { get; }

    public ProtocolTiming Timing => Options.Timing;

    public Outbox Outbox { get; }

    public SeededRandom Random { get; }

    public MemberTable Table { get; }

    public Awareness Awareness { get; }

    public PacketComposer Packets { get; }

    public Disseminator Rumours { get; }

    public ClusterMergeGuard Guard { get; }

    public Member Self => Table.Local;

    /// <summary>
    /// Whether this node has just joined. A newcomer does not spread what it learns in view exchanges, because the other members already know it.
    /// </summary>
    public bool IsNewcomer => Now.Time < _newcomerUntil;

    /// <summary>The time of the current call into the engine.</summary>
    public Moment Now { get; set; }

    /// <summary>Picks a random present member (alive, suspected or leaving) that passes <paramref name="filter"/>. Returns null if there is none.</summary>
    public Member? PickPresent(Func<Member, bool> filter)
    {
        var slots = Table.SlotCount;
        for (var tries = 0; tries < MaxRandomPicks; tries++)
        {
            if (Table[Random.Next(slots)] is { IsPresent: true } member && filter(member))
            {
                return member;
            }
        }

        // Random tries fail if few slots match, for example when most members are dead. Fall back to a scan from a random slot.
        var start = Random.Next(slots);
        for (var i = 0; i < slots; i++)
        {
            if (Table[(start + i) % slots] is { IsPresent: true } member && filter(member))
            {
                return member;
            }
        }

        return null;
    }

    /// <summary>Changes this node's state from joining to alive. Returns false if the node was not joining.</summary>
    public bool BecomeAlive()
    {
        if (Self.State != MemberState.Joining)
        {
            return false;
        }

        Table.SetState(Self, MemberState.Alive, Now.Time);
        Outbox.ViewChanged = true;
        return true;
    }

    public void BeginNewcomerPeriod() => _newcomerUntil = Now.Time + (Timing.GossipInterval * NewcomerIntervals);
}
