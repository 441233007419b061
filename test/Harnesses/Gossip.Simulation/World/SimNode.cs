using Gossip.Primitives;
using Gossip.Swim;

namespace Gossip.Simulation;

/// <summary>One host, and the process on it: an engine with its outbox and its clocks.</summary>
internal sealed class SimNode(int index, NodeId id, Outbox outbox)
{
    public int Index { get; } = index;

    public NodeId Id { get; } = id;

    public NodeEndpoint Endpoint { get; } = SimNetwork.EndpointOf(index);

    /// <summary>The seeds of the node.</summary>
    public List<NodeEndpoint> Seeds { get; } = [];

    /// <summary>The hash of the node's cluster name.</summary>
    public ulong Cluster { get; set; } = SimWorld.ClusterHash;

    /// <summary>Whether the scenario disturbs this node. Errors by it and about it are then no violations.</summary>
    public bool IsSick { get; set; }

    /// <summary>Whether the last answer to a join was that no more members are admitted.</summary>
    public bool IsTurnedAway { get; set; }

    /// <summary>Whether this node is a seed of others. It is then its own seed, too.</summary>
    public bool IsSeed => Seeds.Contains(Endpoint);

    /// <summary>The outbox of all nodes. It is empty after each call, so one for all stays in the processor's cache.</summary>
    public Outbox Outbox { get; } = outbox;

    /// <summary>The engine of the current process, or of the last one; null before the first start.</summary>
    public GossipEngine? Engine { get; private set; }

    /// <summary>The member of the node in its own table.</summary>
    public Member Self { get; private set; } = null!;

    /// <summary>The number of process starts.</summary>
    public int Boot { get; private set; }

    public ulong Generation { get; private set; }

    /// <summary>The last incarnations of earlier processes.</summary>
    public Dictionary<ulong, ulong> PastLives { get; } = [];

    /// <summary>The lowest next generation, because peers reported a later one.</summary>
    public ulong GenerationFloor { get; set; }

    /// <summary>The error of the wall clock.</summary>
    public long WallSkewMicros { get; set; }

    /// <summary>The reading of the process's monotonic clock at the start of the world.</summary>
    public long TickOffset { get; private set; }

    /// <summary>Whether a process exists, also a paused one.</summary>
    public bool IsUp { get; private set; }

    /// <summary>Whether the whole host is off, so that it refuses no connections.</summary>
    public bool IsSilent { get; private set; }

    /// <summary>Whether the process is paused.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Whether the current process was asked to leave.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>The start time of the last process.</summary>
    public long StartedAt { get; private set; }

    /// <summary>The end time of the last process.</summary>
    public long EndedAt { get; private set; } = long.MinValue;

    /// <summary>The time of the next tick.</summary>
    public long ArmedAt { get; set; } = long.MaxValue;

    /// <summary>The time of the next attempt to reach seeds that are not members.</summary>
    public long AbsentSeedsDue { get; set; }

    /// <summary>The joins without a result.</summary>
    public int PendingJoins { get; set; }

    /// <summary>The packets that arrived during the pause.</summary>
    public Queue<SimEvent> Inbox { get; } = new();

    /// <summary>The state of the checks for this process.</summary>
    public List<ViewEntry> LastView { get; } = [];

    /// <summary>The number of changes that the checks took from events since they last compared all members.</summary>
    public int Trusted { get; set; }

    /// <summary>The broadcast repairs of all its processes.</summary>
    public BroadcastCounters Broadcasts { get; } = new();

    public bool IsRunning => IsUp && !IsPaused;

    public bool IsAlone
    {
        get
        {
            var table = Engine!.Table;
            return table.PresentCount == (table.Local.IsPresent ? 1 : 0);
        }
    }

    public Moment At(SimWorld world) => new(new Instant(world.Now + TickOffset), WallMicros(world));

    public ulong WallMicros(SimWorld world) =>
        (ulong)((long)SimWorld.EpochMicros + (world.Now / TimeSpan.TicksPerMicrosecond) + WallSkewMicros);

    /// <summary>Starts a process; its generation comes from the wall clock, as a real one's does.</summary>
    public void BeginLife(SimWorld world)
    {
        Boot++;
        Generation = Math.Max(WallMicros(world), GenerationFloor);
        GenerationFloor = 0;
        TickOffset = world.Random.NextTicks(TimeSpan.TicksPerDay);
        Engine = new GossipEngine(
            new EngineOptions
            {
                Self = new NodeInstance(Id, Generation),
                Endpoint = Endpoint,
                ClusterHash = Cluster,
                Timing = world.Setup.Timing,
                RandomSeed = world.Random.NextUInt64(),
                MaxDatagramSize = world.Setup.MaxDatagramSize,
                MaxMembers = world.Setup.MaxMembers,
                BroadcastWindow = world.Setup.BroadcastWindow,
                BroadcastCounters = Broadcasts,
                MetadataPool = world.MetadataPool.Get,
            },
            Outbox);
        Self = Engine.Table.Local;
        IsUp = true;
        IsSilent = IsPaused = IsLeaving = IsTurnedAway = false;
        StartedAt = world.Now;
        ArmedAt = long.MaxValue;
        PendingJoins = 0;
        Inbox.Clear();
        LastView.Clear();
        Trusted = 0;
    }

    public void EndLife(long now, bool silently)
    {
        PastLives[Generation] = Self.Incarnation;
        IsUp = IsPaused = false;
        IsSilent = silently;
        EndedAt = now;
    }
}
