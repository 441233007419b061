using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// The information that a node announces by gossip about its storage (where its acceptor keeps its state), its vote and its register. The announcement changes
/// when the voters change, not with every commit.
/// </summary>
[WireMessage(Order = [1, 2, 3, 4, 5, 6, 7, 11, 8, 9, 10, 13]), IgnoredField(12, typeof(int))] // 0.14 still sends it
internal sealed partial record PaxosAnnouncement
{
    private const int MaxZoneBytes = 256;

    /// <summary>The identity of the node's storage.</summary>
    [Field(1, IsRequired = true)]
    public required Guid ReplicaId { get; init; }

    /// <summary>Whether the storage outlives the process.</summary>
    [Field(2)]
    public bool IsDurable { get; init; }

    /// <summary>Whether the node is willing to become or remain a voter. False if the node only reads and writes, is leaving, or has a failed disk.</summary>
    [Field(3)]
    public bool OffersVote { get; init; }

    /// <summary>
    /// Whether the node is stopping, and so does not become a voter. Unlike a withdrawn offer, this neither removes a voter, nor lets a succession ignore its
    /// copy.
    /// </summary>
    [Field(43)]
    public bool IsStopping { get; init; }

    /// <summary>Whether a failure is the only reason why the node offers no vote. Such a voter stays on the list until there is a replacement.</summary>
    [Field(17)]
    public bool HasFailed { get; init; }

    /// <summary>
    /// Whether the node is an observer, which never votes. If only observers report a register, that register may be gone. Their reports therefore delay a
    /// bootstrap, but do not prevent it.
    /// </summary>
    [Field(4)]
    public bool IsObserver { get; init; }

    /// <summary>Whether the node's votes are in memory, where it allows no lasting entries. See <see cref="TableOptions.AcceptLoss"/>.</summary>
    [Field(44)]
    public bool RefusesLoss { get; init; }

    /// <summary>A number that the containers of one running kernel share, or zero. Only reports use it.</summary>
    [Field(45)]
    public ulong Kernel { get; init; }

    /// <summary>The failure domain of the node.</summary>
    [Field(5, MaxBytes = MaxZoneBytes, AllowsInvalidText = true)]
    public string Zone { get; init; } = "";

    /// <summary>The identity of the configured list of bootstrap nodes. Empty if the node is not a bootstrap node.</summary>
    [Field(6, IsOptional = true)]
    public Guid BootstrapList { get; init; }

    /// <summary>
    /// The identity of the list of bootstrap nodes that the node inferred by adding itself to its seeds. Empty if it inferred no list. See
    /// <see cref="BootstrapMode.Inferred"/>.
    /// </summary>
    [Field(16, IsOptional = true)]
    public Guid InferredBootstrapList { get; init; }

    /// <summary>The node's zero-based index in the list of bootstrap nodes, or -1 if it is not in the list.</summary>
    public int BootstrapIndex { get; init; } = -1;

    /// <summary>The number of nodes that the bootstrap needs (<c>InitialNodes</c>). 0 if the nodes are listed by address.</summary>
    [Field(11)]
    public int Expect { get; init; }

    /// <summary>The register that the node knows. None before the bootstrap.</summary>
    [Field(8, IsOptional = true)]
    public HistoryId HistoryId { get; init; }

    /// <summary>The current voters, or null. A voter always announces them. Other nodes do so if none is present, or the majority may be lost.</summary>
    [Field(9)]
    public Configuration? Configuration { get; init; }

    /// <summary>The current epoch, if its voters still include an earlier replica id of this node, and 0 otherwise. That voter will never vote again.</summary>
    public long LostStorageEpoch { get; init; }

    /// <summary>Whether this node is a voter whose storage was damaged. See <see cref="PaxosSetup.ReplacesDamagedStorage"/>.</summary>
    [Field(40)]
    public bool IsDamaged { get; init; }

    /// <summary>The identity of the loopback interface on which a node without seeds and addresses listens, and otherwise empty.</summary>
    [Field(41, IsOptional = true)]
    public Guid Loopback { get; init; }

    /// <summary>While the majority may be lost: the members that had died or left while it still worked. See <see cref="DeadMemberHistory"/>.</summary>
    [Field(42, MaxCount = DeadMemberHistory.MaxAnnounced)]
    public ImmutableArray<AcceptorId> GoneEarlier { get; init; } = [];

    /// <summary>For the coordinator: the voters that stay behind.</summary>
    [Field(46, MaxCount = Configuration.MaxAcceptors)]
    public ImmutableArray<VoterLag> Lags { get; init; } = [];

    /// <summary>The number of times that the storage has been opened. If there are two copies of it, the one with the lower count is outdated.</summary>
    public long OpenCount { get; init; }

    /// <summary>The generation of the process that opened the storage. It distinguishes two copies with the same <see cref="OpenCount"/>.</summary>
    [Field(13)]
    public ulong Generation { get; init; }

    /// <summary>What the node has seen of the voters' storage. This lets a voter find out if its own storage is an outdated copy.</summary>
    [Field(14, MaxCount = Configuration.MaxAcceptors)]
    public ImmutableArray<ReplicaObservation> ReplicaObservations { get; init; } = [];

    [Field(7)]
    private int BootstrapIndexPlusOne { get => BootstrapIndex + 1; init => BootstrapIndex = value - 1; }

    [Field(10)]
    private ulong StorageOpenCount { get => (ulong)OpenCount; init => OpenCount = long.CreateSaturating(value); }

    [Field(15)]
    private ulong EpochWithLostStorage { get => (ulong)LostStorageEpoch; init => LostStorageEpoch = long.CreateSaturating(value); }

    public byte[] Encode() => WireEncoding.Encode(this, Write);

    public static PaxosAnnouncement? Read(ReadOnlySpan<byte> bytes) => TryRead(bytes, out var announcement) ? announcement : null;
}
