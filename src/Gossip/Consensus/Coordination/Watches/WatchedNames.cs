using System.Collections.Immutable;

namespace Gossip.Coordination;

/// <summary>The prefixes of keys, and the names of locks, that a node watches. Immutable.</summary>
internal sealed record WatchedNames(ImmutableSortedSet<string> Prefixes, ImmutableSortedSet<string> Locks)
{
    public static WatchedNames None { get; } = new(SortedNames.Empty, SortedNames.Empty);

    public bool IsEmpty => Prefixes.IsEmpty && Locks.IsEmpty;

    public WatchedNames Add(WatchedName name) => name.IsLock ? this with { Locks = Locks.Add(name.Name) } : this with { Prefixes = Prefixes.Add(name.Name) };

    public WatchedNames Remove(WatchedName name) =>
        name.IsLock ? this with { Locks = Locks.Remove(name.Name) } : this with { Prefixes = Prefixes.Remove(name.Name) };

    /// <summary>Gets the prefixes that a key of a span can start with.</summary>
    public IEnumerable<string> PrefixesOf(KeySpan keys)
    {
        var ofFirst = Prefixes.PrefixesOf(keys.First);
        return keys.Last.Length == 0
            ? ofFirst
            : ofFirst.Concat(Prefixes.From(keys.First).TakeWhile(prefix => string.CompareOrdinal(prefix, keys.Last) <= 0));
    }
}
