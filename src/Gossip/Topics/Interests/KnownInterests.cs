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

    /// <summary>The known version of a node's subscriptions, or 0.</summary>
    public ulong VersionOf(NodeInstance instance) => _known.GetValueOrDefault(instance)?.Version ?? 0;

    /// <summary>Replaces the subscriptions of a node, unless the same or a later version is already known.</summary>
    public void Apply(NodeInstance instance, ulong version, Interest[] interests)
    {
        if (version <= VersionOf(instance))
        {
            return;
        }

        RemoveNode(instance);
        var known = new NodeInterests { Version = version };
        _known.Add(instance, known);
        foreach (var interest in interests)
        {
            Add(instance, known, interest);
        }
    }

    /// <summary>
    /// Applies incremental changes, the last of which produced <paramref name="version"/>. Does nothing if earlier changes are missing, or if the
    /// result could exceed the limits.
    /// </summary>
    public void ApplyChanges(NodeInstance instance, ulong version, ReadOnlySpan<InterestChange> changes)
    {
        var before = VersionOf(instance);
        if (version <= before || version - before > (ulong)changes.Length)
        {
            return;
        }

        changes = changes[^(int)(version - before)..];
        var known = _known.GetValueOrDefault(instance) ?? new NodeInterests();
        var (count, size) = (known.Interests.Count, known.Size);
        foreach (var (interest, isWithdrawn) in changes)
        {
            count += isWithdrawn ? 0 : 1;
            size += isWithdrawn ? 0 : InterestSet.SizeOf(interest);
        }

        if (count > TopicLimits.MaxSubscriptions || size > TopicLimits.MaxSetBytes)
        {
            return;
        }

        foreach (var (interest, isWithdrawn) in changes)
        {
            if (isWithdrawn)
            {
                Remove(instance, known, interest);
            }
            else
            {
                Add(instance, known, interest);
            }
        }

        known.Version = version;
        _known[instance] = known;
    }

    /// <summary>Removes the subscriptions of nodes that left or died. If such a node returns, its subscriptions are fetched again.</summary>
    public void RetainOnly(Func<NodeInstance, bool> isMember)
    {
        foreach (var instance in _known.Keys.Where(instance => !isMember(instance)).ToArray())
        {
            RemoveNode(instance);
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

    private void RemoveNode(NodeInstance instance)
    {
        if (_known.Remove(instance, out var known))
        {
            foreach (var interest in known.Interests.ToArray())
            {
                Remove(instance, known, interest);
            }
        }
    }

    private void Add(NodeInstance instance, NodeInterests known, in Interest interest)
    {
        if (!known.Interests.Add(interest))
        {
            return;
        }

        known.Size += InterestSet.SizeOf(interest);
        _trie.Add(interest.Pattern, new Subscriber(instance, interest.Group));
        Changes++;
        if (interest.Group is { } group)
        {
            _groupRefCounts[group] = _groupRefCounts.GetValueOrDefault(group) + 1;
        }
    }

    private void Remove(NodeInstance instance, NodeInterests known, in Interest interest)
    {
        if (!known.Interests.Remove(interest))
        {
            return;
        }

        known.Size -= InterestSet.SizeOf(interest);
        _trie.Remove(interest.Pattern, new Subscriber(instance, interest.Group));
        Changes++;
        if (interest.Group is { } group && --_groupRefCounts[group] == 0)
        {
            _groupRefCounts.Remove(group);
            _roundRobinIndexes.Remove(group);
        }
    }

    private sealed class NodeInterests
    {
        public ulong Version { get; set; }

        public HashSet<Interest> Interests { get; } = [];

        public int Size { get; set; }
    }
}

/// <summary>A node with a subscription that matches a topic. <paramref name="Group"/> is the subscription's queue group, or null if it has none.</summary>
internal readonly record struct Subscriber(NodeInstance Node, string? Group);
