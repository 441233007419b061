using System.Collections.Immutable;
using Gossip.Agreement;
using Gossip.Primitives;

namespace Gossip.Simulation.Registers;

/// <summary>Nodes that agree on one table, in virtual time on one thread. The seed determines everything.</summary>
internal sealed class RegisterWorld
{
    private readonly PriorityQueue<Action, (long At, long Sequence)> _events = new();
    private readonly List<ImmutableArray<AcceptorId>> _targets = [];
    private long _sequence;
    private long _targetsEpoch;

    public RegisterWorld(RegisterSetup setup, RegisterBug? bug = null)
    {
        Setup = setup;
        Bug = bug ?? new RegisterBug();
        Random = new SeededRandom(setup.Seed);
        Network = new RegisterNetwork(this);
        var values = new ValueFormat(setup.Format);
        (Format, Records, Proposals) = (new AgreementFormat(values), new RecordFormat(values), new ProposalFormat(values));
        for (var i = 0; i < setup.Nodes; i++)
        {
            Nodes.Add(new RegisterNode(this, i, new NodeId(new UInt128(Random.NextUInt64(), Random.NextUInt64())), setup.IsDurable(i)));
        }

        foreach (var node in Nodes)
        {
            node.Clock.Set();
            node.Founders = FoundersAsToldTo(node.Index);
        }

        new Openings(this).Begin();
    }

    public RegisterSetup Setup { get; }

    public RegisterBug Bug { get; }

    public SeededRandom Random { get; }

    public RegisterNetwork Network { get; }

    public AgreementFormat Format { get; }

    public RecordFormat Records { get; }

    public ProposalFormat Proposals { get; }

    public List<RegisterNode> Nodes { get; } = [];

    public RegisterCounts Counts { get; } = new();

    public TableHistory History { get; } = new();

    public ChosenChain Chosen { get; } = new();

    public TraceHash Trace { get; } = new();

    /// <summary>The addresses of the bootstrap nodes.</summary>
    public ImmutableArray<NodeEndpoint> Founders => [.. Nodes.Take(Setup.Founders).Select(node => node.Address)];

    /// <summary>The nodes that do not offer to vote, and are replaced as voters.</summary>
    public HashSet<int> Retired { get; } = [];

    public bool IsCalm { get; set; }

    /// <summary>Whether users start no new calls.</summary>
    public bool IsResting { get; set; }

    public long Now { get; private set; }

    public long Events { get; private set; }

    /// <summary>The configurations that must keep a majority: the latest one, the previous one, and the possible next ones.</summary>
    public IEnumerable<ImmutableArray<AcceptorId>> Precious =>
        Chosen.Configurations.TakeLast(2).Select(configuration => configuration.Acceptors).Concat(_targets);

    public Guid DrawGuid()
    {
        Span<byte> bytes = stackalloc byte[Gossip.Wire.WireEncoding.GuidSize];
        BitConverter.TryWriteBytes(bytes, Random.NextUInt64());
        BitConverter.TryWriteBytes(bytes[sizeof(ulong)..], Random.NextUInt64());
        return new Guid(bytes);
    }

    /// <summary>Records that a proposer wants these voters for the next epoch.</summary>
    public void Target(ImmutableArray<AcceptorId> seats)
    {
        if (_targetsEpoch != Chosen.Epoch)
        {
            _targetsEpoch = Chosen.Epoch;
            _targets.Clear();
        }

        if (!_targets.Exists(target => target.SequenceEqual(seats)))
        {
            _targets.Add(seats);
        }
    }

    /// <summary>Whether a proposer wanted this voter for the next epoch.</summary>
    public bool IsTarget(AcceptorId acceptor) => _targetsEpoch == Chosen.Epoch && _targets.Exists(target => target.Contains(acceptor));

    public void Count(bool happened, Happening what)
    {
        if (happened)
        {
            Counts.Count(what);
        }
    }

    /// <summary>Gets the node of an acceptor.</summary>
    public RegisterNode? Find(AcceptorId acceptor) => Find(acceptor.Node);

    public RegisterNode? Find(NodeId id) => Nodes.Find(node => node.Id == id);

    public void After(TimeSpan delay, Action action) => At(Now + delay.Ticks, action);

    public void At(long at, Action action) => _events.Enqueue(action, (Math.Max(at, Now), _sequence++));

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
            Now = key.At;
            Events++;
            action();
        }

        return true;
    }

    public TimeSpan Between(TimeSpan least, TimeSpan most) => least + TimeSpan.FromTicks(Random.NextTicks((most - least).Ticks));

    public bool Chance(double probability) => Random.NextDouble() < probability;

    /// <summary>Gets the list of bootstrap nodes in the options of a node. In some worlds the lists differ in their entries and lengths.</summary>
    private ImmutableArray<NodeEndpoint> FoundersAsToldTo(int node)
    {
        var told = Setup.Opening switch
        {
            Opening.ListsDiffer when node < Setup.Founders => Setup.Founders + node,
            Opening.OneListDiffers when node == Setup.Founders - 1 => Setup.Founders + 1,
            Opening.TwoLists when node >= Setup.Founders - 1 => (2 * Setup.Founders) - 1,
            _ => Setup.Founders,
        };
        return [.. Nodes.Take(told).Select(other => other.Address)];
    }
}
