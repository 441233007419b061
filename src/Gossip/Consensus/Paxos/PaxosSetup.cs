using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>The settings of a node's <see cref="PaxosEngine"/>, taken from the node's options and its storage.</summary>
internal sealed record PaxosSetup
{
    /// <summary>The node and its generation, which identify the node's ballots and its client session.</summary>
    public required NodeInstance Self { get; init; }

    /// <summary>The node's identity as an acceptor: the node together with its replica id.</summary>
    public required AcceptorId Acceptor { get; init; }

    /// <summary>The address at which others reach the node.</summary>
    public required NodeEndpoint Address { get; init; }

    /// <summary>The name of the cluster.</summary>
    public required string Cluster { get; init; }

    /// <summary>The format of the register's state.</summary>
    public required IRegisterFormat Format { get; init; }

    /// <summary>The name of the register in error messages.</summary>
    public string Name { get; init; } = "table";

    /// <summary>
    /// Does time-based work on the state, such as expiring leases, while this node is the coordinator. Null if the state needs none, as with the table.
    /// </summary>
    public IRegisterMaintenance? Maintenance { get; init; }

    /// <summary>Answers reads of a part of the state. Null if every reader gets and keeps the whole value, as with the table.</summary>
    public IReadQueryHandler? Answerer { get; init; }

    public required BootstrapPlan Bootstrap { get; init; }

    /// <summary>Why this node must not vote for a first register, although no member may report one. Null if there is no such reason.</summary>
    public string? BootstrapError { get; init; }

    /// <summary>Gets whether the node knows of a lock store, which proves that the cluster is not new. Only the advice for a missing table uses it.</summary>
    public Func<bool> KnowsLockStore { get; init; } = static () => false;

    /// <summary>Gets the seeds that have not answered, if they are at least half of all.</summary>
    public Func<IReadOnlyList<string>> FindSilentSeeds { get; init; } = static () => [];

    /// <summary>Sentences that say where missing voters may be, each with a leading space. They follow the description of a missing majority.</summary>
    public string MissingVotersHint { get; init; } = "";

    /// <summary>An existing register to join. Null if the cluster must create the register, or if the storage already knows it.</summary>
    public RegisterOrigin? Origin { get; init; }

    /// <summary>
    /// Gets the voters of another register, whose nodes should vote in this one too. The lock store follows the table in this way, so that the same failures
    /// stop both. Null if the register chooses its voters alone.
    /// </summary>
    public Func<Configuration?>? PreferredVoters { get; init; }

    /// <summary>
    /// Whether the storage has taken the place of damaged files. They may hold the only copy of some writes, so only an operator gives them up. The
    /// node therefore creates no first register.
    /// </summary>
    public bool ReplacesDamagedStorage { get; init; }

    /// <summary>Gets whether a frame from a node is arriving, so that a late answer may be on its way.</summary>
    public Func<NodeId, bool> IsReceivingFrom { get; init; } = static _ => false;

    /// <summary>Whether the storage outlives the process.</summary>
    public bool IsDurable { get; init; }

    /// <summary>The full path of the node's data directory, for messages. Null if it has none.</summary>
    public string? DataDirectory { get; init; }

    /// <summary>Whether the node may become a voter.</summary>
    public bool OffersVote { get; init; } = true;

    public bool MayVoteOnDisk => IsDurable && OffersVote;

    /// <summary>Whether the cluster can span machines. On loopback, a second voter would add no second disk.</summary>
    public bool IsBeyondLoopback { get; init; }

    /// <inheritdoc cref="ReplicaMetadata.GetLeftVoters"/>
    public IReadOnlyList<NodeId> LeftVoters { get; init; } = [];

    /// <inheritdoc cref="PaxosAnnouncement.Kernel"/>
    public ulong Kernel { get; init; }

    /// <inheritdoc cref="PaxosAnnouncement.RefusesLoss"/>
    public bool RefusesLoss { get; init; }

    /// <summary>Whether the node is a client, which only reads and writes.</summary>
    public bool IsClient { get; init; }

    public string Zone { get; init; } = "";

    /// <summary>The number of voters below which no shutdown reduces them.</summary>
    public int MinVoters { get; init; } = 1;

    /// <summary>Whether the options have a minimum of voters. Unlike <see cref="MinVoters"/>, this also holds on a node that does not vote.</summary>
    public bool HasMinVoters { get; init; }

    /// <summary>The number of times that the storage has been opened.</summary>
    public long OpenCount { get; init; }

    /// <summary>The seed for all random choices.</summary>
    public required ulong RandomSeed { get; init; }

    public ProposerTiming ProposerTiming { get; init; } = new();

    public ClientTiming ClientTiming { get; init; } = new();

    public BootstrapTiming BootstrapTiming { get; init; } = new();

    public QuorumRecoveryTiming QuorumRecoveryTiming { get; init; } = new();

    public VoterTiming VoterTiming { get; init; } = new();

    public TransferTiming TransferTiming { get; init; } = new();
}
