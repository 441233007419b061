using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Keeps the recipients of targets for one view.</summary>
internal sealed class RecipientCache(INodeContext node) : ResolutionCache<object, ImmutableArray<Target.Recipient>>
{
    /// <summary>These outlast the views.</summary>
    public BalancerState Choices { get; } = new(node);
}

/// <summary>Keeps what tags, topics or targets resolve to, until the state changes that they were resolved in. Thread-safe; reads take no lock.</summary>
/// <param name="comparer">Compares the keys, or null.</param>
internal class ResolutionCache<TKey, TValue>(IEqualityComparer<TKey>? comparer = null)
    where TKey : class
{
    /// <summary>The number of keys and recipients at which the cache starts over. It bounds the memory, also when other nodes choose the keys.</summary>
    private const int MaxWeight = 1 << 15;

    private Generation? _current;

    /// <summary>Gets the entries for a state, which consists of an object and a number. Read both before resolving anything.</summary>
    public Generation For(object? state, long changes)
    {
        var current = _current;
        if (current is { Weight: < MaxWeight } && current.State == state && current.Changes == changes)
        {
            return current;
        }

        var next = new Generation(state, changes, comparer);
        _current = next;
        return next;
    }

    internal sealed class Generation(object? state, long changes, IEqualityComparer<TKey>? comparer)
    {
        private readonly ConcurrentDictionary<TKey, Entry> _entries = new(concurrencyLevel: 1, capacity: 7, comparer);
        private Entry? _latest; // most calls repeat its key, and need no hash
        private int _weight;

        public object? State => state;

        public long Changes => changes;

        public int Weight => _weight;

        public bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value)
        {
            var entry = _latest;
            if (!ReferenceEquals(entry?.Key, key))
            {
                _latest = _entries.TryGetValue(key, out entry) ? entry : null;
            }

            value = entry is null ? default : entry.Value;
            return entry is not null;
        }

        public TValue Add(TKey key, TValue value, int recipients)
        {
            Interlocked.Add(ref _weight, 1 + recipients);
            _entries[key] = new Entry(key, value);
            return value;
        }

        private sealed record Entry(TKey Key, TValue Value);
    }
}
