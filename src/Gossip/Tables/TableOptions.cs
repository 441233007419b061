using System.Diagnostics.CodeAnalysis;

namespace Gossip;

/// <summary>The options of the cluster's table on one node; see <see cref="ITableClient"/>.</summary>
public sealed class TableOptions
{
    internal const int DefaultOperationSeconds = 5;

    /// <summary>
    /// The directory in which the node keeps its part of the table over a restart. The node creates it, and no other node may use it.
    /// Default: null, for memory only.
    /// </summary>
    /// <remarks>Without a directory, a node that restarts must first be accepted as a voter again, and a table whose voters all stop is lost.</remarks>
    public string? DataDirectory { get; set; }

    /// <summary>
    /// Whether the node may be one of the few voters of the table. With false it uses the table like any other node, but neither creates
    /// nor keeps one. Default: true.
    /// </summary>
    public bool Votes { get; set; } = true;

    /// <summary>
    /// The failure domain of the node, such as a rack or an availability zone. The voters are spread over zones. At most 256 bytes.
    /// Default: empty.
    /// </summary>
    public string Zone { get; set; } = "";

    /// <summary>
    /// The number of nodes that the cluster starts with, equal on all nodes. The first table is made when that many nodes have met, and
    /// later nodes join it. Default: 0, for the nodes that <see cref="GossipOptions.Seeds"/> names by address.
    /// </summary>
    /// <remarks>Set it where <see cref="GossipOptions.Seeds"/> contains names, as with Docker Compose and Kubernetes.</remarks>
    public int InitialNodes { get; set; }

    /// <summary>
    /// The nodes that make the first table of the cluster. Few programs set it, because <see cref="GossipOptions.Seeds"/> or
    /// <see cref="InitialNodes"/> is enough. Default: <see cref="TableFounding.Seeds"/>.
    /// </summary>
    /// <remarks>
    /// With the default, a node that listens only on loopback and has no seeds makes the table alone, as with
    /// <see cref="TableFounding.Single"/>.
    /// </remarks>
    public TableFounding Founding { get; set; }

    /// <summary>
    /// The number of nodes that must have met to make the first table with <see cref="TableFounding.Expect"/>. More than half of
    /// <see cref="ExpectOf"/>, and equal on all nodes.
    /// </summary>
    public int Expect { get; set; }

    /// <summary>The most nodes that may start before the first table is made with <see cref="TableFounding.Expect"/>. Equal on all nodes.</summary>
    public int ExpectOf { get; set; }

    /// <summary>
    /// How long a call may take before it fails with <see cref="TableUnavailableException"/>. More than zero and at most 2 minutes.
    /// Default: 5 s.
    /// </summary>
    /// <remarks>
    /// The default is enough for two changes of the coordinator in a row, each after a host that stopped without notice. It is also short
    /// enough for callers with their own retries, such as Orleans. The limit of 2 minutes exists because the voters remember the results of changes for 4
    /// minutes.
    /// </remarks>
    public TimeSpan OperationTimeout { get; set; } = TimeSpan.FromSeconds(DefaultOperationSeconds);

    /// <summary>
    /// Where the versions of a new table begin. They can begin above those of tables that the cluster lost earlier. Equal on all nodes.
    /// Default: <see cref="TableVersionFloor.None"/>.
    /// </summary>
    public TableVersionFloor VersionFloor { get; set; }

    /// <summary>
    /// Gets the way in which this node takes part in making the first table. A node that listens only on loopback and has no seeds makes the table alone,
    /// because it has no other node to agree with.
    /// </summary>
    internal TableFounding FoundingOf(bool isLoopback, bool hasSeeds) =>
        !Votes ? TableFounding.Never
        : Founding == TableFounding.Seeds && InitialNodes > 0 ? TableFounding.Expect
        : Founding == TableFounding.Seeds && isLoopback && !hasSeeds ? TableFounding.Single
        : Founding;
}

/// <summary>The nodes that make the first table of a cluster. None of them does so while a node within reach knows a table.</summary>
public enum TableFounding
{
    /// <summary>The nodes that <see cref="GossipOptions.Seeds"/> names by IP address.</summary>
    /// <remarks>
    /// If all nodes have the same list, a majority of it is enough. If each node of the list leaves itself out, all of them must be there.
    /// Names do not count, because a name can stand for different nodes on each machine. With names, set
    /// <see cref="TableOptions.InitialNodes"/>.
    /// </remarks>
    Seeds = 0,

    /// <summary>
    /// Nodes that found each other in any way: <see cref="TableOptions.Expect"/> of <see cref="TableOptions.ExpectOf"/>. Use it for names
    /// that stand for many nodes, as with a headless service.
    /// </summary>
    /// <remarks>At most <see cref="TableOptions.ExpectOf"/> nodes may start before there is a table. With more, two groups of nodes could create a table each.</remarks>
    Expect = 1,

    /// <summary>This node alone. Set it on only one node of a cluster: two such nodes make two tables, and can never be one cluster.</summary>
    /// <remarks>
    /// Without a <see cref="TableOptions.DataDirectory"/>, the node does not know after a restart that it made a table earlier. So it first
    /// looks for its <see cref="GossipOptions.Seeds"/> and joins the table that one of them knows. It makes a table when they were silent
    /// for five seconds. With a data directory, or without seeds, it makes the table at once.
    /// </remarks>
    [SuppressMessage("Naming", "CA1720:Identifier contains type name", Justification = "It means a single node, not the floating-point type.")]
    Single = 2,

    /// <summary>Not this node. It waits for a table that other nodes make.</summary>
    Never = 3,
}

/// <summary>Where the versions of a new table begin.</summary>
public enum TableVersionFloor
{
    /// <summary>The first commit creates version 1.</summary>
    None = 0,

    /// <summary>
    /// The first commit of a new table creates at least the version <c>2 × seconds since 2025-01-01T00:00Z</c>, by the clock of the node
    /// that makes it. After that, versions rise by one.
    /// </summary>
    /// <remarks>
    /// <para>
    /// So versions continue to rise where all nodes of a cluster without data directories stop and start again. Grain directories that
    /// outlive the cluster need that.
    /// </para>
    /// <para>
    /// It works if the earlier table had fewer than two commits per second on average. The average counts from the creation of the earlier table to the
    /// creation of the new one, by the clocks of the nodes that make them. A cluster of Orleans makes a few commits for each silo that starts or stops.
    /// </para>
    /// <para>The last floor, 1 879 048 191, is reached on 2054-10-10, and leaves 2^28 commits.</para>
    /// </remarks>
    Clock = 1,
}
