using System.Runtime.InteropServices;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>A member, the load that it has published, and what each further message adds to that.</summary>
internal readonly record struct MemberLoad(NodeId Member, double Load, double Weight);

/// <summary>A node's random numbers, and how often it has chosen each member lately. All its targets share them. Thread-safe.</summary>
internal sealed class BalancerState(INodeContext node)
{
    /// <summary>A count below this changes no comparison, so its memory is freed.</summary>
    private const double Negligible = 0.01;

    /// <summary>About the time until a member's published load includes a message.</summary>
    private static readonly TimeSpan HalfLife = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Dictionary<(string Key, NodeId Member), double> _counts = [];
    private Instant? _fadedAt;
    private ulong _draws;

    /// <summary>Hashes a counter, so that a simulation repeats, and no lock is needed.</summary>
    public int Draw(int count)
    {
        var seed = SeededRandom.Mix(node.Self.Id.LowBits + node.Self.Generation);
        return (int)(SeededRandom.Mix(seed + Interlocked.Increment(ref _draws)) % (ulong)count);
    }

    /// <summary>Counts a choice of the member that would have the lower load with it. Returns whether that is the first.</summary>
    public bool TakeCheaper(string key, MemberLoad first, MemberLoad second)
    {
        lock (_gate)
        {
            Fade();
            var isFirst = CostOf(key, first) <= CostOf(key, second);
            CollectionsMarshal.GetValueRefOrAddDefault(_counts, (key, isFirst ? first.Member : second.Member), out _)++;
            return isFirst;
        }
    }

    private double CostOf(string key, MemberLoad offer) => offer.Load + (offer.Weight * (1 + _counts.GetValueOrDefault((key, offer.Member))));

    private void Fade()
    {
        var now = node.TimeProvider.GetInstant();
        _fadedAt ??= now;
        var halfLives = (now - _fadedAt.Value) / HalfLife;
        if (halfLives >= 1)
        {
            var factor = Math.Pow(0.5, halfLives);
            _counts = _counts.Where(count => count.Value * factor >= Negligible).ToDictionary(static count => count.Key, count => count.Value * factor);
            _fadedAt = now;
        }
    }
}
