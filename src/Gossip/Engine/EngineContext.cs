using Gossip.Primitives;

namespace Gossip.Engine;

/// <summary>The state that the parts of one engine share.</summary>
internal sealed class EngineContext
{
    private const int PickTries = 8;

    /// <summary>The longest time for the first view exchange, in gossip intervals.</summary>
    private const int NewcomerIntervals = 8;

    private long _newcomerUntil = long.MinValue;
    private long _agreedUntil = long.MinValue;
    private ProtocolVersions _agreed;

    public EngineContext(EngineOptions options, Outbox outbox)
    {
        Options = options;
        Outbox = outbox;
        Random = new SeededRandom(options.RandomSeed);
        Table = new MemberTable(options.MaxMembers, options.FactLimits, SeededRandom.Mix(options.RandomSeed));
        Awareness = new Awareness(options.Timing.AwarenessMax);
        Packets = new PacketComposer(this);
        Rumours = new Disseminator(this);
    }

    public EngineOptions Options { get; }

    public ProtocolTiming Timing => Options.Timing;

    public Outbox Outbox { get; }

    public SeededRandom Random { get; }

    public MemberTable Table { get; }

    public Awareness Awareness { get; }

    public PacketComposer Packets { get; }

    public Disseminator Rumours { get; }

    public Member Self => Table.Local;

    /// <summary>
    /// The protocol version that this node writes: the highest that all members read. If there is none, because incompatible members came together,
    /// it is the node's own version.
    /// </summary>
    public byte Version => Math.Max(Options.Versions.Min, Versions.Max);

    /// <summary>
    /// The versions that all known members read. For a moment after a join, the range is also limited to the versions that the host (the node that
    /// accepted the join) reported for its members.
    /// </summary>
    public ProtocolVersions Versions => Now.Ticks < _agreedUntil ? Table.CommonVersions.Intersect(_agreed) : Table.CommonVersions;

    /// <summary>The version of the latest packet. Unknown senders are answered in their own version.</summary>
    public byte LastVersion { get; set; }

    /// <summary>
    /// The version for one member. <see cref="Version"/> ignores dead members, but a dead member must understand the probe that checks whether it is
    /// back.
    /// </summary>
    public byte VersionFor(Member member)
    {
        var version = Math.Clamp(Version, member.Versions.Min, member.Versions.Max);
        return Options.Versions.Contains(version) ? version : Version;
    }

    /// <summary>
    /// Applies the versions that the host's members read. The new node does not know these members yet, but they may already contact it.
    /// </summary>
    public void Agree(ProtocolVersions others)
    {
        _agreed = Now.Ticks < _agreedUntil ? _agreed.Intersect(others) : others;
        _agreedUntil = Now.Ticks + (Timing.GossipInterval.Ticks * NewcomerIntervals);
    }

    /// <summary>Whether this node joined a moment ago. It does not pass on what it then learns, because the others already know it.</summary>
    public bool IsNewcomer => Now.Ticks < _newcomerUntil;

    /// <summary>The time of the current call.</summary>
    public Moment Now { get; set; }

    /// <summary>Picks a random present member that passes <paramref name="filter"/>. Returns null when there is none.</summary>
    public Member? PickPresent(Func<Member, bool> filter)
    {
        var slots = Table.SlotCount;
        for (var tries = 0; tries < PickTries; tries++)
        {
            if (Table[Random.Next(slots)] is { IsPresent: true } member && filter(member))
            {
                return member;
            }
        }

        // Few slots match. A walk from a random position still finds a member among many dead ones.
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

    /// <summary>Ends the wait for a join. Returns false when the node did not wait.</summary>
    public bool BecomeAlive()
    {
        if (Self.State != MemberState.Joining)
        {
            return false;
        }

        Table.SetState(Self, MemberState.Alive, Now.Ticks);
        Outbox.ViewChanged = true;
        return true;
    }

    public void BeginNewcomer() => _newcomerUntil = Now.Ticks + (Timing.GossipInterval.Ticks * NewcomerIntervals);
}
