namespace Gossip.Topics;

/// <summary>
/// A trie that maps topic patterns to values, and finds the values of all patterns that match a topic. A lookup does not test every pattern: it follows only
/// the branches that match the topic's levels. Topics and patterns must be valid. Not thread-safe.
/// </summary>
internal sealed class TopicTrie<T>
    where T : notnull
{
    /// <summary>The most values of one pattern that are kept in a list. A set takes more memory, but removes a value without a search.</summary>
    private const int MaxListed = 32;

    private readonly Level _root = new();

    public bool IsEmpty => _root.IsEmpty;

    /// <summary>Adds a value that the pattern does not have yet.</summary>
    public void Add(string pattern, T value)
    {
        var node = _root;
        foreach (var level in pattern.Split(TopicSyntax.Separator))
        {
            if (level == TopicSyntax.MultiLevelWildcard)
            {
                Add(ref node.MultiLevelValues, value);
                return;
            }

            node = node.GetOrAddChild(level);
        }

        Add(ref node.ExactValues, value);
    }

    /// <summary>Removes a value from a pattern, and prunes the trie nodes that become empty. Returns false if the value was not found.</summary>
    public bool Remove(string pattern, T value) => Remove(_root, pattern.Split(TopicSyntax.Separator), value);

    /// <summary>Appends the values of all patterns that match a topic.</summary>
    public void Match(ReadOnlySpan<char> topic, List<T> found) => Match(_root, topic, found);

    private static void Add(ref ICollection<T>? values, T value)
    {
        values = values switch
        {
            null => new List<T>(capacity: 1),
            List<T> { Count: MaxListed } => new HashSet<T>(values),
            _ => values,
        };
        values.Add(value);
    }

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

    private static bool Remove(ref ICollection<T>? values, T value)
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
        var rest = end < 0 ? default : topic[(end + 1)..];
        MatchChild(node.Find(level), rest, found);
        MatchChild(node.WildcardChild, rest, found);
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
        // Most levels have at most one child, and a dictionary would triple their memory.
        private (string Name, Level Level)? _firstChild;
        private Dictionary<string, Level>? _children;

        /// <summary>The values of patterns that end here.</summary>
        public ICollection<T>? ExactValues;

        /// <summary>The values of patterns that continue from here with <c>&gt;</c>, the wildcard for all remaining levels.</summary>
        public ICollection<T>? MultiLevelValues;

        public Level? WildcardChild { get; private set; }

        public bool IsEmpty => ExactValues is null && MultiLevelValues is null && !HasChildren;

        private bool HasChildren => WildcardChild is not null || _firstChild is not null || _children is not null;

        public Level? Find(ReadOnlySpan<char> level)
        {
            if (level is TopicSyntax.SingleLevelWildcard)
            {
                return WildcardChild;
            }

            if (_firstChild is { } first && level.SequenceEqual(first.Name))
            {
                return first.Level;
            }

            return _children is not null && _children.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(level, out var next) ? next : null;
        }

        public Level GetOrAddChild(string level)
        {
            if (level == TopicSyntax.SingleLevelWildcard)
            {
                return WildcardChild ??= new Level();
            }

            if (Find(level) is { } known)
            {
                return known;
            }

            var next = new Level();
            if (_firstChild is null)
            {
                _firstChild = (level, next);
            }
            else
            {
                _children ??= new Dictionary<string, Level>(StringComparer.Ordinal);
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
            else if (level == _firstChild?.Name)
            {
                _firstChild = null;
            }
            else if (_children!.Remove(level) && _children.Count == 0)
            {
                _children = null;
            }
        }
    }
}
