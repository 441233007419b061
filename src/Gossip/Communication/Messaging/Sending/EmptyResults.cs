using System.Runtime.CompilerServices;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>Creates the results of messages whose targets select no node. Such sends can be frequent, so equal ones share a result. Thread-safe.</summary>
internal sealed class EmptyResults
{
    private const int MaxShared = 1024;

    /// <summary>Kept outside of <see cref="SendResult"/>, because programs serialize results.</summary>
    private static readonly ConditionalWeakTable<SendResult, Cause> Causes = [];

    private readonly Lock _gate = new();
    private readonly Dictionary<SelectorDescription, SendResult> _shared = [];
    private RoutingSnapshot? _routing;

    /// <summary>Names what was wanted and what was there, or returns null if that is not known.</summary>
    public static string? Explain(SendResult result) => Causes.TryGetValue(result, out var cause) ? cause.SelectorDescription.Explain(cause.Routing) : null;

    public SendResult For(SelectorDescription? wanted, RoutingSnapshot routing)
    {
        if (wanted is null)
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

            if (!_shared.TryGetValue(wanted, out var result))
            {
                result = new SendResult();
                Causes.Add(result, new Cause(wanted, routing));
                _shared.Add(wanted, result);
            }

            return result;
        }
    }

    private sealed record Cause(SelectorDescription SelectorDescription, RoutingSnapshot Routing);
}
