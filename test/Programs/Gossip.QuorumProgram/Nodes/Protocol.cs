using Gossip;

namespace Quorum.Nodes;

/// <summary>The settings of one node.</summary>
internal sealed record NodeSettings(string Name, string ClusterName, string Address, string[] Seeds, string DataDirectory, TimeSpan TableTimeout);

/// <summary>
/// The commands that a node accepts. Write reads the table and then writes to it, and retries if another write came first. Put makes a single
/// attempt, at the version that the node last read.
/// </summary>
internal static class Verb
{
    public const string Status = "status";
    public const string Read = "read";
    public const string Write = "write";
    public const string Put = "put";
}

/// <summary>A voter (a member that stores the table), as a node sees it.</summary>
internal sealed record Seat(string Address, bool? IsDurable, TableVoterState State);

/// <summary>What a node knows about the table.</summary>
internal sealed record Status(string Incarnation, long Epoch, Seat[] Seats, bool HasQuorum, bool IsVoter, bool IsCoordinator, int? Version, string Diagnosis);

/// <summary>A row of the table as text.</summary>
internal sealed record Row(string Key, string Value, string Etag);

/// <summary>The table, as it was read.</summary>
internal sealed record Rows(int Version, Row[] Items);

/// <summary>The result of a write. If <c>Done</c> is true, the write created <c>Version</c>. Otherwise another write came first.</summary>
internal sealed record Written(bool Done, int Version);
