using System.Net;
using Gossip.Silos;

namespace Gossip.Tool;

// What verbs print with --json, where the library has no type for it. Scripts read the names of the properties, so these stay.

internal sealed record NodeResult(NodeId Node);

internal sealed record VoterRemoved(NodeId Node, List<NodeId> Voters);

internal sealed record AgentStarted(NodeId Node, IPEndPoint Address);

internal sealed record AgentCommandEnded(DateTimeOffset Time, NodeId From, int Type, string? Topic, string Command, int ExitCode, string Output);

internal sealed record MemberChanged(
    DateTimeOffset Time,
    ClusterChangeKind Kind,
    NodeId Node,
    string Name,
    string Address,
    MemberState? Before,
    MemberState? After,
    List<WatchVerb.Difference> Changes);

internal sealed record TaggedNodes(string Tag, List<NodeId> Nodes);

internal sealed record NodeMetadata(NodeId Node, MetadataValue Value, DateTimeOffset? Changed);

internal sealed record GeneratedKey(string Key, string Id);

internal sealed record NodeKeys(NodeId Node, IReadOnlyList<GossipKeyInfo> Keys, string? Error);

internal sealed record NodeReply(NodeId Node, object? Reply = null, string? Error = null);

internal sealed record KeyDeleted(string Key, bool Deleted);

internal sealed record PrefixDeleted(string Prefix, int Deleted);

internal sealed record KeyIncremented(string Key, long Value);

internal sealed record SiloCordoned(string Address, bool IsCordoned);

internal sealed record SiloDrained(string Address, int Moved, GrainRow[] Deactivated, GrainRow[] Stayed, int Waiting);

internal sealed record LockHeld(string Name, long Token);

internal sealed record PrintedRow(string Key, string Etag, bool IsTerminal, DateTimeOffset? Heartbeat, string Value);
