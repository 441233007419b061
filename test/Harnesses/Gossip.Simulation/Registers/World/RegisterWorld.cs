using System.Collections.Immutable;
using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Simulation.Registers;

/// <summary>Nodes that agree on one table, in virtual time on one thread. The seed determines everything.</summary>
internal sealed class RegisterWorld : Timeline
{
    private readonly List<ImmutableArray<AcceptorId>> _targets = [];
    private long _targetsEpoch;

    public RegisterWorld(RegisterSetup setup, RegisterBug? bug = null)
        : base(setup.Seed)
    {
        Setup = setup;
        Bug = bug ?? new RegisterBug();
        Network = new RegisterNetwork(this);
        Codec = new PaxosCodec(setup.Format);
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

    public RegisterNetwork Network { get; }

    public PaxosCodec Codec { get; }

    public List<RegisterNode> Nodes { get; } = [];

    public RegisterCounts Counts { get; } = new();

    public TableHistory History { get; } = new();

    public ChosenChain Chosen { get; } = new();

    /// <summary>The addresses of the bootstrap nodes.</summary>
    public ImmutableArray<NodeEndpoint> Founders => [.. Nodes.Take(Setup.Founders).Select(node => node.Address)];

    /// <summary>The nodes that do not offer to vote, and are replaced as voters.</summary>
    public HashSet<int> Retired { get; } = [];

    public bool IsCalm { get; set; }

    /// <summary>Whether users start no new calls.</summary>
    public bool IsResting { get; set; }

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

    public TimeSpan Between(TimeSpan least, TimeSpan most) => least + TimeSpan.FromTicks(Random.NextTicks((most - least).Ticks));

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
