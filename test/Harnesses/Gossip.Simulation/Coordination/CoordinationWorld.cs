using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Simulation.Registers;

namespace Gossip.Simulation.Coordination;

/// <summary>Nodes that share locks and a store, in virtual time on one thread. The seed determines everything.</summary>
internal sealed class CoordinationWorld : Timeline
{
    private readonly HashSet<(int, int)> _cuts = [];

    public CoordinationWorld(CoordinationSetup setup, CoordinationBug? bug = null)
        : base(setup.Seed)
    {
        Setup = setup;
        Bug = bug ?? new CoordinationBug();
        States = Bug.Format(new CoordinationFormat(setup.LeaseTime));
        Codec = new PaxosCodec(States);
        for (var i = 0; i < setup.Nodes; i++)
        {
            Nodes.Add(new CoordinationNode(this, i, new NodeClock(this, 1 + (Random.NextDouble() * setup.Drift))));
        }
    }

    public event Action<Proposal>? ProposalArrived;

    public CoordinationSetup Setup { get; }

    public CoordinationBug Bug { get; }

    public IRegisterFormat States { get; }

    public PaxosCodec Codec { get; }

    public List<CoordinationNode> Nodes { get; } = [];

    public LockHistory Locks { get; } = new();

    public List<WriteFate> InterruptedWrites { get; } = [];

    /// <summary>The time that is added to each flush.</summary>
    public TimeSpan SlowFlush { get; set; }

    /// <summary>Whether no more messages are lost.</summary>
    public bool IsCalm { get; set; }

    public void Start() => Nodes.ForEach(static node => node.Start());

    public void OnProposal(Proposal proposal) => ProposalArrived?.Invoke(proposal);

    public TimeSpan Between(double least, double most) => TimeSpan.FromSeconds(least + (Random.NextDouble() * (most - least)));

    public bool IsCut(int one, int other) => _cuts.Contains((one, other));

    /// <summary>Cuts a node off from all others, in both directions or in one.</summary>
    public void Cut(int node, bool hears)
    {
        foreach (var other in Nodes.Where(other => other.Index != node))
        {
            _cuts.Add((node, other.Index));
            if (!hears)
            {
                _cuts.Add((other.Index, node));
            }
        }
    }

    public void CutLink(int one, int other) => _cuts.UnionWith([(one, other), (other, one)]);

    public void Heal(int node) => _cuts.RemoveWhere(cut => cut.Item1 == node || cut.Item2 == node);

    /// <summary>Sends a message to the process that the node runs at its arrival.</summary>
    public void Send(int from, NodeId to, Action<CoordinationNode> deliver)
    {
        var target = Nodes.Find(node => node.Id == to);
        if (target is null || IsCut(from, target.Index) || (from != target.Index && !IsCalm && Chance(Setup.Loss)))
        {
            return;
        }

        var delay = from == target.Index ? 0 : Random.NextTicks(Setup.DelayMax.Ticks) + 1;
        At(Now + delay, () => target.Receive(() => deliver(target)));
    }

    protected override void OnEvent() => Trace.Add((ulong)Now);
}
