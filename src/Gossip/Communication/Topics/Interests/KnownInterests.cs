namespace Gossip.Topics;

/// <summary>The latest known subscriptions of the other members, keyed by node id and generation. Not thread-safe.</summary>
internal sealed class KnownInterests
{
    private readonly TopicTrie<Subscriber> _trie = new();
    private readonly Dictionary<NodeInstance, NodeInterests> _known = [];
    private readonly Dictionary<string, int> _groupRefCounts = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _roundRobinIndexes = new(StringComparer.Ordinal);

    /// <summary>The number of nodes with known subscriptions.</summary>
    public int Count => _known.Count;

    /// <summary>Rises with every change that can alter what a topic matches. Any thread may read it.</summary>
    public long Changes { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>How much of a node's subscriptions is known.</summary>
    public InterestPosition PositionOf(NodeInstance instance) => _known.GetValueOrDefault(instance)?.Position ?? default;

    public IEnumerable<Interest> InterestsOf(NodeInstance instance) => _known.GetValueOrDefault(instance)?.All ?? [];

    /// <summary>Applies what is new in a page of a node's subscriptions, unless earlier pages are missing.</summary>
    public void Apply(NodeInstance instance, InterestPage page)
    {
        var known = _known.GetValueOrDefault(instance) ?? new NodeInterests(this, instance);
        known.Apply(page);
        if (known.Position != default)
        {
            _known[instance] = known;
        }
    }

    /// <summary>Removes the subscriptions of nodes that left or died. If such a node returns, its subscriptions are fetched again.</summary>
    public void RetainOnly(Func<NodeInstance, bool> isMember)
    {
        foreach (var (instance, known) in _known)
        {
            if (!isMember(instance))
            {
                known.Clear();
                _known.Remove(instance);
            }
        }
    }

    public void Match(string topic, List<Subscriber> found) => _trie.Match(topic, found);

    /// <summary>
    /// Returns the round-robin counter of a queue group, and advances it. The counter is kept only while another node subscribes in that group.
    /// </summary>
    public int NextRoundRobinIndex(string group)
    {
        var index = _roundRobinIndexes.GetValueOrDefault(group);
        if (_groupRefCounts.ContainsKey(group))
        {
            _roundRobinIndexes[group] = unchecked(index + 1);
        }

        return index;
    }

    private void Add(NodeInstance instance, in Interest interest)
    {
        _trie.Add(interest.Pattern, new Subscriber(instance, interest.Group));
        Changes++;
        if (interest.Group is { } group)
        {
            _groupRefCounts[group] = _groupRefCounts.GetValueOrDefault(group) + 1;
        }
    }

    private void Remove(NodeInstance instance, in Interest interest)
    {
        _trie.Remove(interest.Pattern, new Subscriber(instance, interest.Group));
        Changes++;
        if (interest.Group is { } group && --_groupRefCounts[group] == 0)
        {
            _groupRefCounts.Remove(group);
            _roundRobinIndexes.Remove(group);
        }
    }

    private sealed class NodeInterests(KnownInterests owner, NodeInstance instance) : InterestReplica
    {
        protected override void OnAdding(in Interest interest) => owner.Add(instance, interest);

        protected override void OnRemoved(in Interest interest) => owner.Remove(instance, interest);
    }
}

/// <summary>A node with a subscription that matches a topic. <paramref name="Group"/> is the subscription's queue group, or null if it has none.</summary>
internal readonly record struct Subscriber(NodeInstance Node, string? Group);
