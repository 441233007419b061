using Gossip.Agreement;
using Gossip.Coordination;
using Gossip.Primitives;
using Gossip.Simulation.Registers;

namespace Gossip.Simulation.Coordination;

/// <summary>Nodes that share locks and a store, in virtual time on one thread. The seed determines everything.</summary>
internal sealed class CoordinationWorld
{
    private readonly PriorityQueue<Action, (long At, long Order)> _events = new();
    private readonly HashSet<(int, int)> _cuts = [];
    private long _order;

    public CoordinationWorld(CoordinationSetup setup, CoordinationBug? bug = null)
    {
        (Setup, Bug, Random) = (setup, bug ?? new CoordinationBug(), new SeededRandom(setup.Seed));
        States = Bug.Format(new CoordinationFormat(setup.LeaseTime));
        Values = new ValueFormat(States);
        Messages = new AgreementFormat(Values);
        for (var i = 0; i < setup.Nodes; i++)
        {
            Nodes.Add(new CoordinationNode(this, i, new NodeClock(this, 1 + (Random.NextDouble() * setup.Drift))));
        }
    }

    public event Action<Proposal>? ProposalArrived;

    public CoordinationSetup Setup { get; }

    public CoordinationBug Bug { get; }

    public SeededRandom Random { get; }

    public IRegisterFormat States { get; }

    public ValueFormat Values { get; }

    public AgreementFormat Messages { get; }

    public List<CoordinationNode> Nodes { get; } = [];

    public LockHistory Locks { get; } = new();

    public List<WriteFate> InterruptedWrites { get; } = [];

    public TraceHash Trace { get; } = new();

    public long Now { get; private set; }

    /// <summary>The time that is added to each flush.</summary>
    public TimeSpan SlowFlush { get; set; }

    public long Events { get; private set; }

    /// <summary>Whether no more messages are lost.</summary>
    public bool IsCalm { get; set; }

    public void Start() => Nodes.ForEach(static node => node.Start());

    public void OnProposal(Proposal proposal) => ProposalArrived?.Invoke(proposal);

    public void At(long at, Action action) => _events.Enqueue(action, (Math.Max(at, Now), _order++));

    public void After(TimeSpan delay, Action action) => At(Now + delay.Ticks, action);

    public TimeSpan Between(double least, double most) => TimeSpan.FromSeconds(least + (Random.NextDouble() * (most - least)));

    public bool Chance(double probability) => Random.NextDouble() < probability;

    /// <summary>Runs the world for a time, or until a condition holds.</summary>
    public bool Run(TimeSpan time, Func<bool>? until = null)
    {
        var end = Now + time.Ticks;
        while (until?.Invoke() != true)
        {
            if (!_events.TryPeek(out _, out var key) || key.At > end)
            {
                Now = end;
                return until is null;
            }

            var action = _events.Dequeue();
            (Now, Events) = (key.At, Events + 1);
            Trace.Add((ulong)Now);
            action();
        }

        return true;
    }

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
        At(Now + delay, () => target.Receive(deliver));
    }
}
