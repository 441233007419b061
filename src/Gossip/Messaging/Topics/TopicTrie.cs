namespace Gossip.Messaging;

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
        var at = _root;
        foreach (var level in pattern.Split(TopicSyntax.Separator))
        {
            if (level == TopicSyntax.AllLevels)
            {
                (at.Further ??= []).Add(value);
                return;
            }

            at = at.Descend(level);
        }

        (at.Exact ??= []).Add(value);
    }

    /// <summary>Removes a value from a pattern, and prunes the trie nodes that become empty. Returns false if the value was not found.</summary>
    public bool Remove(string pattern, T value) => Remove(_root, pattern.Split(TopicSyntax.Separator), value);

    /// <summary>Appends the values of all patterns that match a topic.</summary>
    public void Match(ReadOnlySpan<char> topic, List<T> found) => Match(_root, topic, found);

    private static bool Remove(Level at, ReadOnlySpan<string> levels, T value)
    {
        if (levels.IsEmpty)
        {
            return Remove(ref at.Exact, value);
        }

        if (levels[0] == TopicSyntax.AllLevels)
        {
            return Remove(ref at.Further, value);
        }

        if (at.Find(levels[0]) is not { } next || !Remove(next, levels[1..], value))
        {
            return false;
        }

        if (next.IsEmpty)
        {
            at.Drop(levels[0]);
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

    private static void Match(Level at, ReadOnlySpan<char> topic, List<T> found)
    {
        if (at.Further is not null)
        {
            found.AddRange(at.Further); // > needs at least one more level, and the topic always has one here
        }

        var end = topic.IndexOf(TopicSyntax.Separator);
        var level = end < 0 ? topic : topic[..end];
        Enter(at.Find(level), end < 0 ? default : topic[(end + 1)..], found);
        Enter(at.Any, end < 0 ? default : topic[(end + 1)..], found);
    }

    private static void Enter(Level? next, ReadOnlySpan<char> rest, List<T> found)
    {
        if (next is null)
        {
            return;
        }

        if (!rest.IsEmpty)
        {
            Match(next, rest, found);
        }
        else if (next.Exact is not null)
        {
            found.AddRange(next.Exact);
        }
    }

    private sealed class Level
    {
        private Dictionary<string, Level>? _named;

        /// <summary>The values of patterns that end here.</summary>
        public List<T>? Exact;

        /// <summary>The values of patterns that continue from here with <c>&gt;</c>, the wildcard for all remaining levels.</summary>
        public List<T>? Further;

        public Level? Any { get; private set; }

        public bool IsEmpty => Exact is null && Further is null && Any is null && _named is null;

        public Level? Find(ReadOnlySpan<char> level) =>
            level is TopicSyntax.AnyLevel ? Any
            : _named is not null && _named.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(level, out var next) ? next
            : null;

        public Level Descend(string level)
        {
            if (level == TopicSyntax.AnyLevel)
            {
                return Any ??= new Level();
            }

            _named ??= new Dictionary<string, Level>(StringComparer.Ordinal);
            if (!_named.TryGetValue(level, out var next))
            {
                next = new Level();
                _named.Add(level, next);
            }

            return next;
        }

        public void Drop(string level)
        {
            if (level == TopicSyntax.AnyLevel)
            {
                Any = null;
            }
            else if (_named!.Remove(level) && _named.Count == 0)
            {
                _named = null;
            }
        }
    }
}
