using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Gossip.Paxos;

namespace Gossip;

/// <summary>The options of the cluster's table on one node; see <see cref="ITableClient"/>.</summary>
public sealed class TableOptions
{
    internal const int DefaultOperationSeconds = 5;
    private const int DefaultLeaseSeconds = 10;

    /// <summary>
    /// The directory in which the node stores its votes and its copy of the table, so that they survive a restart. The node creates the directory. Replicas on
    /// one machine may have the same setting: each further one takes a numbered directory inside it. Default: null (memory only).
    /// </summary>
    /// <remarks>
    /// If a node that may vote has a directory, only such nodes vote, and nothing is recovered automatically. Beyond loopback, <c>gossip table init</c> then
    /// creates the first table; see <see cref="Founding"/>. Without any directory, the table is lost if all its voters stop.
    /// </remarks>
    public string? DataDirectory { get; set; }

    /// <summary>Whether data may be stored where it is lost when all nodes stop, as in development. Default: false.</summary>
    /// <remarks>
    /// Beyond loopback, a node otherwise refuses a <see cref="DataDirectory"/> in memory, in a container's own layer or on an <c>emptyDir</c>. Without a
    /// directory, it refuses grain storage, schedules, and entries that neither expire nor belong to a lock. Reminders and Data Protection keys need a
    /// directory or this option even on loopback.
    /// </remarks>
    public bool AcceptLoss { get; set; }

    /// <summary>
    /// Whether the node may be a voter: one of the few nodes that store the table and agree on its changes. If false, the node uses the table like any other
    /// node, but never creates or stores one. Default: true.
    /// </summary>
    public bool Votes { get; set; } = true;

    /// <summary>
    /// The failure domain of the node, such as a rack or an availability zone. The voters are spread over zones, and within them over
    /// machines. At most 256 bytes. Default: empty.
    /// </summary>
    public string Zone { get; set; } = "";

    /// <summary>
    /// The number of voters below which no shutdown or scale-down reduces them: 1 or 3. Must be the same on all nodes, and 3 needs a
    /// <see cref="DataDirectory"/>. Default: 1, so a node that stays behind alone becomes the only voter.
    /// </summary>
    /// <remarks>
    /// With 3, every acknowledged write is on two disks, and any two of the three voters can resume after a shutdown. In return, a node that is left alone
    /// cannot write. <see cref="GossipNode.RemoveVoterAsync"/> and a recovery can still leave fewer voters. The health check reports that, and the minimum
    /// applies again once there are three.
    /// </remarks>
    public int MinVoters { get; set; } = 1;

    /// <summary>
    /// The number of nodes that the cluster starts with. At most 64, and the same on all nodes. The first table is created once that many nodes have found each
    /// other, and later nodes join it. Default: 0, which means that the nodes listed by IP address in <see cref="GossipOptions.Seeds"/> create the first table.
    /// </summary>
    /// <remarks>
    /// Set it if <see cref="GossipOptions.Seeds"/> contains host names, as with Docker Compose and Kubernetes. Where <c>gossip table init</c> creates the
    /// table, that command waits for this many nodes.
    /// </remarks>
    public int InitialNodes { get; set; }

    /// <summary>Which nodes create the cluster's first table. Default: <see cref="TableFounding.Default"/>, so empty directories start none.</summary>
    /// <remarks>
    /// Set <see cref="TableFounding.Seeds"/> in development, or for a first start without the tool. Remove it afterwards: with it, nodes whose volumes are
    /// not mounted begin a new, empty cluster.
    /// </remarks>
    [EditorBrowsable(EditorBrowsableState.Advanced)]
    public TableFounding Founding { get; set; } = TableFounding.Default;

    /// <summary>
    /// How long a call may take before it fails with <see cref="TableUnavailableException"/>. More than zero and at most 2 minutes.
    /// Default: 5 s.
    /// </summary>
    /// <remarks>
    /// The default leaves time to replace the coordinator (the node that commits changes) twice in a row, each time after its host stopped without warning. It
    /// is also short enough for callers with their own retries, such as Orleans. The limit of 2 minutes keeps a retried change from being applied twice. The
    /// voters recognize a retry by the change's stored result, which they keep for only 4 minutes.
    /// </remarks>
    public TimeSpan OperationTimeout { get; set; } = TimeSpan.FromSeconds(DefaultOperationSeconds);

    /// <summary>
    /// How long the locks of this node outlast its last renewal. After a crash, other nodes wait this long for its locks and its leadership. From 2 s to
    /// 5 minutes. Nodes of one cluster may use different values. Default: 10 s.
    /// </summary>
    /// <remarks>
    /// A node that is paused, or reaches no majority of the voters, for more than half of this time can lose its locks. Work that is cancelled by
    /// <see cref="GossipLock.Lost"/> has a tenth of this time to end before another node can get the lock.
    /// </remarks>
    public TimeSpan LeaseTime { get; set; } = TimeSpan.FromSeconds(DefaultLeaseSeconds);

    /// <summary>
    /// How a new table chooses its first version number. A floor (a minimum version) lets it start above the versions of tables that the cluster lost earlier.
    /// Must be the same on all nodes. Default: <see cref="TableVersionFloor.None"/>. An Orleans silo that has a grain directory of its own choice, such as
    /// Redis, always uses <see cref="TableVersionFloor.Clock"/>.
    /// </summary>
    public TableVersionFloor VersionFloor { get; set; }

    /// <summary>Reads the address that was last advertised with the <see cref="DataDirectory"/>. The Orleans provider uses it to keep that address.</summary>
    /// <returns>The address with its port, or null if the directory has none.</returns>
    internal string? ReadLastAddress() =>
        Directory.Exists(DataDirectory) && ReplicaMetadata.Load(DataDirectory) is { Advertised: [_, ..] address } ? address : null;

    /// <summary>
    /// Gets this node's effective role in creating the first table. A node that listens only on loopback and has no seeds creates the table alone, because it
    /// has no other node to agree with.
    /// </summary>
    internal TableFounding GetEffectiveFounding(bool isLoopback, bool hasSeeds) => Founding switch
    {
        _ when !Votes => TableFounding.Never,
        not (TableFounding.Default or TableFounding.Seeds) => Founding,
        _ when InitialNodes > 0 => TableFounding.Seeds,
        _ when isLoopback && !hasSeeds => TableFounding.Single,
        _ => TableFounding.Seeds,
    };
}

/// <summary>Specifies which nodes create a cluster's first table. No table is created while any reachable node already knows one.</summary>
public enum TableFounding
{
    /// <summary>The nodes that <see cref="GossipOptions.Seeds"/> lists by IP address.</summary>
    /// <remarks>
    /// If all nodes have the same list, a majority of the listed nodes is enough. If each node omits itself from its list, all of them must be running. Host
    /// names do not count, because a name can resolve to different nodes on different machines. If you use host names, set
    /// <see cref="TableOptions.InitialNodes"/>.
    /// </remarks>
    Seeds = 0,

    /// <summary>This node alone. Set it on only one node of a cluster: two such nodes create two tables, and can never form one cluster.</summary>
    /// <remarks>
    /// Without a <see cref="TableOptions.DataDirectory"/>, a restarted node cannot know whether it created a table before. It therefore first contacts its
    /// <see cref="GossipOptions.Seeds"/>, and joins their table if they have one. If the seeds do not answer for five seconds, the node creates a table. With a
    /// data directory, or without seeds, the node does not wait before it creates the table.
    /// </remarks>
    [SuppressMessage("Naming", "CA1720:Identifier contains type name", Justification = "It means a single node, not the floating-point type.")]
    Single = 2,

    /// <summary>This node never creates the table. It waits until other nodes have created one.</summary>
    Never = 3,

    /// <summary>As <see cref="Never"/> beyond loopback, if a node that may vote has a data directory. Otherwise as <see cref="Seeds"/>.</summary>
    /// <remarks>
    /// An unmounted volume or a wrong path looks like a new cluster. So the nodes wait for the right directories, or for <c>gossip table init</c>.
    /// </remarks>
    Default = 4,
}

/// <summary>Specifies the version number at which a new table starts.</summary>
public enum TableVersionFloor
{
    /// <summary>The first commit creates version 1.</summary>
    None = 0,

    /// <summary>
    /// The first commit creates a version of at least <c>2 × seconds since 2025-01-01T00:00Z</c>. The time comes from the node that sends the first write.
    /// After that, versions rise by one.
    /// </summary>
    /// <remarks>
    /// <para>
    /// This keeps versions rising even if all nodes of a cluster without data directories stop and start again. Orleans grain directories that outlive the
    /// cluster depend on that.
    /// </para>
    /// <para>
    /// The new table starts above the earlier one if commits averaged fewer than two per second between the creation of the two tables. That interval is
    /// measured by the clocks of the nodes that send each table's first write. An Orleans cluster makes a few commits for each silo that starts or stops.
    /// A recovery after a lost majority counts as 2^20 commits, which the floor takes six days to catch up with.
    /// </para>
    /// <para>The floor stops rising on 2054-10-10, at 1 879 048 191, which leaves room for 2^28 more commits.</para>
    /// </remarks>
    Clock = 1,
}
