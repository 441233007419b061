using System.Collections.Immutable;
using System.Net;
using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>A snapshot of one node's knowledge of the cluster's table; see <see cref="GossipNode.GetTableStatusAsync"/>.</summary>
/// <remarks>
/// The node builds the status from what it already knows, without contacting other nodes. The status may be seconds old, and a disconnected node reports the
/// others as missing. Only a read proves that there is a quorum.
/// </remarks>
public sealed record TableStatus
{
    /// <summary>
    /// Whether the node knows a table. Until it does, calls to the table wait, and <see cref="Diagnosis"/> names the nodes that are still needed.
    /// </summary>
    public bool IsFounded => Incarnation != Guid.Empty;

    /// <summary>The identifier of the table, created together with it. Empty while there is no table.</summary>
    public required Guid Incarnation { get; init; }

    /// <summary>The sequence number of the current set of voters. It starts at 1, and rises each time the set changes. 0 while there is no table.</summary>
    public required long Epoch { get; init; }

    /// <summary>
    /// The voters: the nodes that store the table, usually three. A majority of them must agree to each change. Empty while there is no table.
    /// </summary>
    public ImmutableArray<TableVoter> Voters { get; init; } = [];

    /// <summary>Whether the table and, if the cluster uses it, the lock store each have a majority of their voters, as far as this node knows.</summary>
    public bool IsAvailable => HasQuorum && Coordination?.HasQuorum != false;

    /// <summary>Whether a majority of <see cref="Voters"/> is available, as far as this node knows. <see cref="IsAvailable"/> covers both registers.</summary>
    public bool HasQuorum => Voters.Count(static voter => voter.State == TableVoterState.Serving) > Voters.Length / 2;

    /// <summary>
    /// The number of machines that may fail together, whichever they are, and still leave a majority of <see cref="Voters"/>. Voters share a machine if they
    /// advertise one IP address, or run on one Linux kernel, as containers do. Voters that are not serving, or that are behind, count as
    /// failed already.
    /// </summary>
    public int MachinesThatMayFail
    {
        get
        {
            var serving = Voters.Where(static voter => voter is { State: TableVoterState.Serving, BehindFor.Ticks: 0 }).ToList();
            var spareVotes = serving.Count - (Voters.Length / 2) - 1;
            var machines = 0;
            foreach (var votes in CountVotesByMachine(serving).OrderDescending())
            {
                spareVotes -= votes;
                machines += spareVotes >= 0 ? 1 : 0;
            }

            return machines;
        }
    }

    /// <summary>Whether this node is one of the voters.</summary>
    public bool IsVoter { get; init; }

    /// <summary>Whether this node believes that it is the coordinator: the node that commits the changes of all nodes.</summary>
    /// <remarks>
    /// Usually there is one coordinator, but there can be none or, briefly, two. Any node can take over at any time. The choice of coordinator affects only the
    /// speed of writes, not their correctness.
    /// </remarks>
    public bool IsCoordinator { get; init; }

    /// <summary>The highest version number that the node knows, or null when it knows none. See <see cref="TableVersion.Number"/>.</summary>
    public required int? KnownVersion { get; init; }

    /// <summary>A human-readable description of the current problem and the nodes that cause it. Empty when all voters are available.</summary>
    public required string Diagnosis { get; init; }

    /// <summary>
    /// The status of the locks and the key-value store, on which the table's voters vote separately. Null until a node has used the locks or
    /// the store; see <see cref="GossipNode.GetCoordinationStatusAsync"/>.
    /// </summary>
    public TableStatus? Coordination { get; init; }

    /// <summary>How full the locks and the key-value store are. Null if no node has used them, or this node has not yet heard from their voters.</summary>
    public StoreUsage? StoreUsage { get; init; }

    /// <summary>The number of voters that are not serving.</summary>
    internal int MissingVoters => Voters.Count(static voter => voter.State != TableVoterState.Serving);

    /// <summary>Whether the table is only waiting for nodes to start, that is, for nodes that this node has never seen.</summary>
    internal bool IsWaitingForNodes { get; init; }

    /// <summary>Whether neither this node nor any member that it knows has a trace of the register.</summary>
    internal bool IsUnheardOf { get; init; }

    /// <summary>Whether this node cannot do its part as a voter yet, so that a rolling restart must not go on to the next node.</summary>
    internal bool IsPreparing { get; init; }

    private static IEnumerable<int> CountVotesByMachine(List<TableVoter> voters)
    {
        List<List<TableVoter>> machines = [];
        foreach (var voter in voters)
        {
            var shared = machines.FindAll(machine => machine.Exists(voter.SharesMachineWith));
            machines.RemoveAll(shared.Contains);
            machines.Add([voter, .. shared.SelectMany(static machine => machine)]);
        }

        return machines.Select(static machine => machine.Count);
    }
}

/// <summary>One voter of the table: a node together with the storage (on disk or in memory) that holds its votes.</summary>
/// <param name="Node">The node.</param>
/// <param name="Address">The endpoint of the node; null when this node does not know it.</param>
/// <param name="IsDurable">Whether the storage survives a restart of the node; null when this node does not know it.</param>
/// <param name="State">The state of the voter, as this node knows it.</param>
public sealed record TableVoter(
    NodeId Node, [property: JsonConverter(typeof(GossipJsonConverter))] IPEndPoint? Address, bool? IsDurable, TableVoterState State)
{
    /// <summary>The <see cref="TableOptions.Zone"/> of the node. Empty if it has none, or this node does not know it.</summary>
    public string Zone { get; init; } = "";

    /// <summary>The age of the oldest change that the voter lacks, if that is at least 10 s. Otherwise zero.</summary>
    public TimeSpan BehindFor { get; init; }

    /// <summary>About how many changes the voter lacks, if <see cref="BehindFor"/> is set.</summary>
    public long MissingChanges { get; init; }

    /// <summary>Says what the voter lacks. Null if it is current.</summary>
    internal string? LagText => BehindFor == TimeSpan.Zero ? null : Paxos.VoterLag.Describe(Node, MissingChanges, BehindFor);

    /// <inheritdoc cref="Paxos.PaxosAnnouncement.Kernel"/>
    internal ulong Kernel { get; init; }

    internal bool SharesMachineWith(TableVoter other) =>
        (Kernel != 0 && Kernel == other.Kernel)
            || (Address is { Port: > 0 } && other.Address is { Port: > 0 } && Address.Address.Equals(other.Address.Address));
}
