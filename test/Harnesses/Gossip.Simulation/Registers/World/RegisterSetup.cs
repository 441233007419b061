using Gossip.Paxos;
using Gossip.Tables;

namespace Gossip.Simulation.Registers;

/// <summary>How a cluster begins.</summary>
internal enum Opening
{
    /// <summary>All nodes start at once.</summary>
    Together,

    /// <summary>They start at different times.</summary>
    Scattered,

    /// <summary>One of the bootstrap nodes starts after the others have created the register.</summary>
    SeedMissing,

    /// <summary>One of the bootstrap nodes has another list.</summary>
    OneListDiffers,

    /// <summary>There are majorities of two lists of different lengths, as when some nodes start with old seeds.</summary>
    TwoLists,

    /// <summary>Each bootstrap node has another list, so that no list has a majority. Later the lists are corrected.</summary>
    ListsDiffer,
}

/// <summary>The last fault of a cluster, after all others have ended.</summary>
internal enum Disaster
{
    None,

    /// <summary>A majority of the acceptors restarts with empty storage, and the bootstrap nodes create a successor.</summary>
    StoresLost,

    /// <summary>A majority of the acceptors stays away, and an operator recovers the table. Later they return one by one.</summary>
    NodesLost,
}

/// <summary>The setup of a world.</summary>
internal sealed record RegisterSetup
{
    public required ulong Seed { get; init; }

    public int Nodes { get; init; } = 5;

    /// <summary>The number of bootstrap nodes.</summary>
    public int Founders { get; init; } = 1;

    /// <summary>The bootstrap nodes know only their number, and a majority of them has to meet.</summary>
    public bool IsByNumber { get; init; }

    public Disaster Disaster { get; init; }

    /// <summary>The timing of the bootstrap. Without a stagger, several nodes try at once.</summary>
    public BootstrapTiming Founding { get; init; } = new();

    /// <summary>The interval of nodes with durable storage: every n-th node. 0 for none.</summary>
    public int DurableEvery { get; init; } = 1;

    public double Loss { get; init; }

    public double Duplication { get; init; }

    public TimeSpan DelayMin { get; init; } = TimeSpan.FromMicroseconds(200);

    public TimeSpan DelayMax { get; init; } = TimeSpan.FromMilliseconds(3);

    /// <summary>The probability of a message that takes much longer than others.</summary>
    public double Stragglers { get; init; } = 0.01;

    /// <summary>The largest error of the wall clocks; zero for exact ones.</summary>
    public TimeSpan Skew { get; init; }

    /// <summary>The share by which some steady clocks are too fast, and others too slow.</summary>
    public double Drift { get; init; }

    /// <summary>Whether the first commit raises the version to a floor from its node's clock.</summary>
    public bool HasFloor { get; init; }

    public Opening Opening { get; init; }

    /// <summary>
    /// Whether there are also stops of the whole cluster, restarts of all bootstrap nodes, changed clocks, and crashes at chosen points of writes and
    /// of voter changes.
    /// </summary>
    public bool HasConcertedFaults { get; init; }

    /// <summary>How long the results of idle clients are kept. If faults last longer, retries are as late as those of a suspended machine.</summary>
    public TimeSpan SessionRetention { get; init; } = new ProposerTiming().SessionRetention;

    /// <summary>Whether all faults pass: no node stops cleanly, gives up its vote or loses its storage. See <see cref="AnyMajority"/>.</summary>
    public bool HasOnlyPassingFaults { get; init; }

    public TimeSpan Chaos { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Whether the table counts as large, and so travels in chunks.</summary>
    public bool IsLarge { get; init; }

    public IRegisterFormat Format => IsLarge ? LargeTable.None : TableFormat.Instance;

    public bool IsDurable(int node) => DurableEvery > 0 && node % DurableEvery == 0;
}
