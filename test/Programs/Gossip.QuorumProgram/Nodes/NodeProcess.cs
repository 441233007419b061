using System.Text.Json;
using Quorum.Tour;

namespace Quorum.Nodes;

/// <summary>A node in its own process.</summary>
internal sealed class NodeProcess(NodeSettings settings) : ChildProcess(settings.Name, JsonSerializer.Serialize(settings), Pace.Patience)
{
    public NodeSettings Settings => settings;

    /// <summary>Reads the status until it meets a condition.</summary>
    /// <exception cref="ClaimException">No status met the condition in time.</exception>
    public Task<Status> WhenAsync(string what, Func<Status, bool> condition, CancellationToken cancellationToken) =>
        WhenAsync(what, Pace.Patience, Verb.Status, condition, cancellationToken);
}
