using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Simulation.Registers;

/// <summary>One process start of a node of <see cref="PaxosEngines"/>.</summary>
internal sealed class ScriptedNode : EngineHost
{
    private readonly PaxosEngines _cluster;

    public ScriptedNode(PaxosEngines cluster, int node, int life, PaxosSetup setup, SimDisk disk)
        : base(cluster.Codec)
    {
        _cluster = cluster;
        Node = node;
        Life = life;
        Disk = disk;
        Boot(setup);
    }

    public int Node { get; }

    public override SimDisk Disk { get; }

    public List<PaxosEvent> Events { get; } = [];

    public Dictionary<int, PaxosPeer> Heard { get; } = [];

    public PeerPresence Presence { get; set; } = PeerPresence.Dead;

    /// <summary>The deadline of its shutdown.</summary>
    public Instant LeavesAt { get; set; } = Instant.Never;

    public Instant LeavingSince { get; set; }

    /// <summary>The time at which it and the other nodes find each other.</summary>
    public Instant MeetsAt { get; set; }

    /// <summary>Whether its host, or a firewall before it, reports that no process listens.</summary>
    public bool RefusesConnections { get; set; }

    /// <summary>The nodes that have refused a connection of this one since it last heard of them.</summary>
    public HashSet<int> RefusedBy { get; } = [];

    /// <summary>Its storage does not answer.</summary>
    public bool HasHungDisk { get; set; }

    public Instant GossipAt { get; set; }

    protected override Instant Now => _cluster.Now;

    public override void Drain()
    {
        _cluster.Intercept?.Invoke(this);
        _cluster.Surveys.AddRange(Outbox.Surveys);
        _cluster.FailedChanges += Outbox.Events.Count(happened => happened.Kind == PaxosEventKind.ReconfigurationFailed);
        Events.AddRange(Outbox.Events);
        _cluster.Results.AddRange(EmptyOutbox());
    }

    protected override void Store(DurableReply gated)
    {
        if (!HasHungDisk)
        {
            base.Store(gated);
        }
    }

    protected override void Send(EnginePacket packet)
    {
        // A real node drops an answer to an earlier process start. Here it arrives, to show that the engine ignores it, too.
        var sent = packet.Kind == MessageKind.ProposalAnswer ? packet with { Generation = null } : packet;
        _cluster.Post(this, sent.To, there => there.Deliver(sent));
    }
}
