using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;

namespace Gossip;

/// <summary>Reports that the state of the node changed.</summary>
/// <param name="Previous">The previous state.</param>
/// <param name="Current">The current state.</param>
public sealed record NodeStateChanged(GossipNodeState Previous, GossipNodeState Current) : NodeEvent;

/// <summary>
/// Reports that a member was added, changed or removed. A new hook first receives an <see cref="ClusterChangeKind.Added"/> change for each known member,
/// including this node.
/// </summary>
/// <param name="Change">The change.</param>
public sealed record MemberChanged(ClusterChange Change) : NodeEvent;

/// <summary>Reports that the node logged a warning or an error. The event is raised even if a log filter suppresses the message.</summary>
/// <param name="Level">The level, at least <see cref="LogLevel.Warning"/>.</param>
/// <param name="Id">The id of the log message.</param>
/// <param name="Message">The message.</param>
/// <param name="Error">The exception, or null.</param>
public sealed record NodeWarned(
    LogLevel Level, EventId Id, string Message, [property: JsonConverter(typeof(ErrorJsonConverter))] Exception? Error) : NodeEvent;
