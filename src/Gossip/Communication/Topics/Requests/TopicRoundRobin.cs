using System.Runtime.CompilerServices;
using Gossip.Messaging;

namespace Gossip.Topics;

/// <summary>
/// The round-robin counters of requests, one for each topic, in bounded memory. With one counter for all, alternating requests to two topics would each reach
/// only half of the handlers. Thread-safe.
/// </summary>
internal sealed class TopicRoundRobin
{
    private readonly ResolutionCache<string, StrongBox<int>> _counters = new(StringComparer.Ordinal);
    private int _topics; // new counters start apart, which spreads topics that are used only once

    public int Next(string topic)
    {
        var known = _counters.For(state: null, changes: 0);
        if (!known.TryGet(topic, out var counter))
        {
            var start = Interlocked.Increment(ref _topics);
            counter = known.Add(topic, new(start), 0);
        }

        return Interlocked.Increment(ref counter.Value);
    }
}
