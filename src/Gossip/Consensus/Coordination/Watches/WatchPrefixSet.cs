using System.Collections.Immutable;

namespace Gossip.Coordination;

/// <summary>Names that fit into one announcement, and cover all that a node watches. Many prefixes are shortened until few are left. Immutable.</summary>
internal sealed class WatchPrefixSet
{
    /// <summary>An empty announcement asks for all notifications.</summary>
    private static readonly WatchPrefixSet Everything = new(names: null, announcement: []);

    private readonly WatchedNames? _names;

    private WatchPrefixSet(WatchedNames? names, byte[] announcement)
    {
        _names = names;
        Announcement = announcement;
    }

    /// <summary>The encoded <see cref="CoordinationInquiry"/>.</summary>
    public byte[] Announcement { get; }

    public static WatchPrefixSet Of(WatchedNames watched)
    {
        var room = CoordinationInquiry.MaxWatched - watched.Locks.Count;
        var longest = watched.Prefixes.Select(static prefix => prefix.Length).DefaultIfEmpty().Max();
        for (var length = Math.Max(longest, 1); length > 0 && room >= 0; length -= 1 + (length / 8))
        {
            var prefixes = Shorten(watched.Prefixes, length).Take(room + 1).ToList();
            if (prefixes.Count <= room && Encode(prefixes, watched.Locks) is { Length: <= CoordinationInquiry.MaxBytes } announcement)
            {
                return new WatchPrefixSet(watched with { Prefixes = SortedNames.Empty.Union(prefixes) }, announcement);
            }
        }

        return Everything;
    }

    public bool Covers(WatchedName name) => _names is null || (name.IsLock ? _names.Locks.Contains(name.Name) : _names.Prefixes.PrefixesOf(name.Name).Any());

    /// <summary>Cuts each prefix to a length, and leaves out those that an earlier one covers.</summary>
    private static IEnumerable<string> Shorten(ImmutableSortedSet<string> prefixes, int length)
    {
        string? last = null;
        foreach (var prefix in prefixes)
        {
            if (last is null || !prefix.StartsWith(last, StringComparison.Ordinal))
            {
                last = Cut(prefix, length);
                yield return last;
            }
        }
    }

    /// <summary>Keeps a surrogate pair whole, because half of one cannot be sent.</summary>
    private static string Cut(string prefix, int length) =>
        prefix.Length <= length ? prefix : prefix[..(char.IsLowSurrogate(prefix[length]) ? length + 1 : length)];

    private static byte[] Encode(List<string> prefixes, ImmutableSortedSet<string> locks)
    {
        var ofKeys = prefixes.Select(static prefix => new WatchedName(prefix, IsLock: false));
        var ofLocks = locks.Select(static name => new WatchedName(name, IsLock: true));
        return new CoordinationInquiry(Page: null, [.. ofKeys, .. ofLocks]).Encode();
    }
}
