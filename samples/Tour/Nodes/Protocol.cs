using System.Text.Json.Serialization;
using Gossip;

namespace Tour.Nodes;

/// <summary>The settings of one node.</summary>
internal sealed record NodeSettings(string Name, string ClusterName, string[] Tags, string BindAddress, string? Seed);

/// <summary>The commands that a node accepts.</summary>
internal static class Verb
{
    public const string Set = "set";
    public const string Delete = "delete";
    public const string AddTag = "add-tag";
    public const string RemoveTag = "remove-tag";
    public const string Send = "send";
    public const string Broadcast = "broadcast";
    public const string Inbox = "inbox";
    public const string Request = "request";
    public const string Explain = "explain";
    public const string Leave = "leave";
}

/// <summary>A line that a node writes without being asked.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "is")]
[JsonDerivedType(typeof(Starting), "starting")]
[JsonDerivedType(typeof(Snapshot), "snapshot")]
internal abstract record Report;

/// <summary>Reports that the process is running, and is starting its node at the given time.</summary>
internal sealed record Starting(DateTimeOffset Time) : Report;

/// <summary>All members, as the node saw them at <paramref name="Time"/>.</summary>
internal sealed record Snapshot(DateTimeOffset Time, Peer[] Peers) : Report
{
    public Peer Local => Peers.Single(peer => peer.IsLocal);

    public Peer? Find(string id) => Peers.FirstOrDefault(peer => peer.Id == id);
}

/// <summary>A member, as a node sees it. Each metadata value is given as text, together with its type.</summary>
internal sealed record Peer(
    string Name,
    string Id,
    ulong Generation,
    string Address,
    MemberState State,
    string[] Tags,
    SortedDictionary<string, TypedText> Metadata,
    bool IsLocal);

/// <summary>A metadata value as text, with its type.</summary>
internal sealed record TypedText(MetadataValueKind Kind, string Text);

/// <summary>The result of a message for one target.</summary>
internal sealed record Receipt(string Id, SendOutcome Outcome, string? Error);

/// <summary>A message that a node received.</summary>
internal sealed record Received(string From, string Text);

/// <summary>The reply to a request, with the process that sent it.</summary>
internal sealed record ReplyText(string Text, int ProcessId);

/// <summary>A node's explanation of why it considers a member to be in a certain state.</summary>
internal sealed record Reasons(MemberState State, EvidenceKind[] Evidence, string[] Accusers, string? DeclaredDeadBy, string Text);
