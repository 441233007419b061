namespace Gossip.Topics;

/// <summary>
/// A trie that maps topic patterns to values, and finds the values of all patterns that match a topic. A lookup does not test every pattern: it follows only
/// the branches that match the topic's levels. Topics and patterns must be valid. Not thread-safe.
/// </summary>
internal sealed class TopicTrie<T>
    where T : notnull
{
    private readonly Level _root = new();

    public bool IsEmpty => _root.IsEmpty;

    public void Add(string pattern, T value)
    {
        var node = _root;
        foreach (var level in pattern.Split(TopicSyntax.Separator))
        {
            if (level == TopicSyntax.MultiLevelWildcard)
            {
                (node.MultiLevelValues ??= []).Add(value);
                return;
            }

            node = node.GetOrAddChild(level);
        }

        (node.ExactValues ??= []).Add(value);
    }

    /// <summary>Removes a value from a pattern, and prunes the trie nodes that become empty. Returns false if the value was not found.</summary>
    public bool Remove(string pattern, T value) => Remove(_root, pattern.Split(TopicSyntax.Separator), value);

    /// <summary>Appends the values of all patterns that match a topic.</summary>
    public void Match(ReadOnlySpan<char> topic, List<T> found) => Match(_root, topic, found);

    private static bool Remove(Level node, ReadOnlySpan<string> levels, T value)
    {
        if (levels.IsEmpty)
        {
            return Remove(ref node.ExactValues, value);
        }

        if (levels[0] == TopicSyntax.MultiLevelWildcard)
        {
            return Remove(ref node.MultiLevelValues, value);
        }

        if (node.Find(levels[0]) is not { } next || !Remove(next, levels[1..], value))
        {
            return false;
        }

        if (next.IsEmpty)
        {
            node.RemoveChild(levels[0]);
        }

        return true;
    }

    private static bool Remove(ref List<T>? values, T value)
    {
        if (values?.Remove(value) != true)
        {
            return false;
        }

        if (values.Count == 0)
        {
            values = null;
        }

        return true;
    }

    private static void Match(Level node, ReadOnlySpan<char> topic, List<T> found)
    {
        if (node.MultiLevelValues is not null)
        {
            found.AddRange(node.MultiLevelValues); // > needs at least one more level, and the topic always has one here
        }

        var end = topic.IndexOf(TopicSyntax.Separator);
        var level = end < 0 ? topic : topic[..end];
        MatchChild(node.Find(level), end < 0 ? default : topic[(end + 1)..], found);
        MatchChild(node.WildcardChild, end < 0 ? default : topic[(end + 1)..], found);
    }

    private static void MatchChild(Level? next, ReadOnlySpan<char> rest, List<T> found)
    {
        if (next is null)
        {
            return;
        }

        if (!rest.IsEmpty)
        {
            Match(next, rest, found);
        }
        else if (next.ExactValues is not null)
        {
            found.AddRange(next.ExactValues);
        }
    }

    private sealed class Level
    {
        private Dictionary<string, Level>? _children;

        /// <summary>The values of patterns that end here.</summary>
        public List<T>? ExactValues;

        /// <summary>The values of patterns that continue from here with <c>&gt;</c>, the wildcard for all remaining levels.</summary>
        public List<T>? MultiLevelValues;

        public Level? WildcardChild { get; private set; }

        public bool IsEmpty => ExactValues is null && MultiLevelValues is null && WildcardChild is null && _children is null;

        public Level? Find(ReadOnlySpan<char> level) =>
            level is TopicSyntax.SingleLevelWildcard ? WildcardChild
            : _children is not null && _children.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(level, out var next) ? next
            : null;

        public Level GetOrAddChild(string level)
        {
            if (level == TopicSyntax.SingleLevelWildcard)
            {
                return WildcardChild ??= new Level();
            }

            _children ??= new Dictionary<string, Level>(StringComparer.Ordinal);
            if (!_children.TryGetValue(level, out var next))
            {
                next = new Level();
                _children.Add(level, next);
            }

            return next;
        }

        public void RemoveChild(string level)
        {
            if (level == TopicSyntax.SingleLevelWildcard)
            {
                WildcardChild = null;
            }
            else if (_children!.Remove(level) && _children.Count == 0)
            {
                _children = null;
            }
        }
    }
}
