namespace Gossip.Coordination;

/// <summary>The entries that this library and its packages keep in the store, and that <see cref="IGossipStore"/> neither shows nor changes.</summary>
internal static class LibraryEntries
{
    private static readonly string[] ReservedPrefixes =
    [
        "orleans/state/", "orleans/reminders/", "orleans/leases/", "orleans/streams/", "orleans/stream-classes/",
        "data-protection/", "data-protection@", "data-protection-mark/",
        "schedules@", "schedule-expressions/", "schedule-expressions@", "schedule-owners/",
    ];

    public static bool IsReserved(string key) => FindPrefix(key) is not null;

    /// <summary>Applications have entries under the cache's prefix too, so the format tells them apart.</summary>
    public static bool Contains(StoredEntry entry) => IsReserved(entry.Key) || ShareKinds.Of(entry) == ShareKind.Cache;

    public static void ThrowIfReserved(string key)
    {
        if (FindPrefix(key) is { } prefix)
        {
            throw new ArgumentException(
                $"The key '{key}' begins with '{prefix}', which is reserved for the library's own entries. "
                + "Give your keys a prefix of their own. `gossip store` still reaches this one.",
                nameof(key));
        }
    }

    private static string? FindPrefix(string key)
    {
        foreach (var prefix in ReservedPrefixes)
        {
            if (key.StartsWith(prefix, StringComparison.Ordinal))
            {
                return prefix;
            }
        }

        return null;
    }
}
