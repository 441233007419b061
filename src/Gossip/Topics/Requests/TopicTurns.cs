using System.Runtime.CompilerServices;
using Gossip.Messaging;

namespace Gossip.Topics;

/// <summary>
/// The round-robin counters of requests, one for each topic, in bounded memory. With one counter for all, alternating requests to two topics would each reach
/// only half of the handlers. Thread-safe.
/// </summary>
internal sealed class TopicTurns
{
    private readonly ResolutionCache<string, StrongBox<int>> _turns = new(StringComparer.Ordinal);
    private int _topics; // new counters start apart, which spreads topics that are used only once

    public int Next(string topic)
    {
        var known = _turns.For(state: null, changes: 0);
        return Interlocked.Increment(ref (known.TryGet(topic, out var turn) ? turn : known.Add(topic, new(Interlocked.Increment(ref _topics)), 0)).Value);
    }
}
