using System.Runtime.CompilerServices;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>Creates the results of messages whose tags select no node. Such sends can be frequent, so equal ones share a result. Thread-safe.</summary>
internal sealed class EmptyResults
{
    private const int MaxShared = 1024;

    /// <summary>Kept outside of <see cref="SendResult"/>, because programs serialize results.</summary>
    private static readonly ConditionalWeakTable<SendResult, Cause> Causes = [];

    private readonly Lock _gate = new();
    private readonly Dictionary<WantedTags, SendResult> _shared = [];
    private RoutingSnapshot? _routing;

    /// <summary>Names the wanted and the known tags, or returns null if the result's target had no tags.</summary>
    public static string? Explain(SendResult result) => Causes.TryGetValue(result, out var cause) ? cause.Tags.Explain(cause.Routing) : null;

    public SendResult For(Target target, RoutingSnapshot routing)
    {
        if (target.WantedTags is not { } tags)
        {
            return SendResult.Empty;
        }

        lock (_gate)
        {
            if (_routing != routing || _shared.Count == MaxShared)
            {
                _routing = routing;
                _shared.Clear();
            }

            if (!_shared.TryGetValue(tags, out var result))
            {
                result = new SendResult();
                Causes.Add(result, new Cause(tags, routing));
                _shared.Add(tags, result);
            }

            return result;
        }
    }

    private sealed record Cause(WantedTags Tags, RoutingSnapshot Routing);
}
