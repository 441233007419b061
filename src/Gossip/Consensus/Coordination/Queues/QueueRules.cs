using System.Globalization;

namespace Gossip.Coordination;

/// <summary>
/// The queues of the store, which hold the events of Orleans streams. The key of an entry is that of its queue, followed by the entry's version. So the keys
/// are in the order of the appends, and a reader only has to remember one number.
/// </summary>
internal static class QueueRules
{
    /// <summary>The start of the keys of all queues.</summary>
    public const string Prefix = "orleans/streams/";

    /// <summary>The length of the version in a key.</summary>
    public const int Digits = 16;

    public static string KeyOf(string queue, long version) => string.Create(CultureInfo.InvariantCulture, $"{queue}{version:x16}");

    /// <summary>Gets the queue that a key belongs to, or null if it has another form.</summary>
    public static string? QueueOf(string key)
    {
        var hasForm = key.StartsWith(Prefix, StringComparison.Ordinal) && key.Length - key.LastIndexOf('/') == Digits + 1;
        return hasForm && key[^Digits..].All(char.IsAsciiHexDigitLower) ? key[..^Digits] : null;
    }

    /// <summary>Appends all values or none. Each takes a version of its own.</summary>
    public static (CoordinationState After, CoordinationResult Result) Apply(CoordinationState state, AppendToQueues append)
    {
        var store = state.Store;
        var version = state.Version;
        var time = Math.Max(append.Floor, 1); // a clock that was never set gives zero
        foreach (var (queue, value) in append.Values)
        {
            version++;
            store = store.Put(new StoredEntry(KeyOf(queue, version), PayloadKind.Bytes, value, version) { QueuedAt = time });
        }

        var size = store.Shares.Sizes.Events;
        if (size > append.Limit + append.Headroom)
        {
            var refusal = new CoordinationResult(CoordinationOutcome.Full, state.Version) { Share = new ShareResult(ShareKind.Events, size, append.Limit) };
            return (state with { BacklogLimit = append.Limit }, refusal);
        }

        return (state with { Version = version, Store = store, BacklogLimit = append.Limit }).WithResult();
    }

    /// <summary>Gets the name of the stream provider that an entry of a queue belongs to.</summary>
    public static string ProviderOf(string key) => Uri.UnescapeDataString(key[Prefix.Length..].Split('/')[0]);

    /// <summary>Gets the earliest <see cref="RequeuedEntry.QueuedAt"/> among the first entries of the queues, or zero.</summary>
    public static long FindOldest(StoreEntries store) => ListFirsts(store).Select(static first => RequeuedEntry.Of(first).QueuedAt).DefaultIfEmpty().Min();

    /// <summary>Lists the first entry of each queue, and reads no other.</summary>
    public static IEnumerable<StoredEntry> ListFirsts(StoreEntries store)
    {
        var from = Prefix;
        while (store.From(from).TakeWhile(IsInPrefix).FirstOrDefault(static entry => entry.IsQueued) is { } first)
        {
            yield return first;
            from = KeyOf(first.Key[..^Digits], long.MaxValue);
        }

        static bool IsInPrefix(StoredEntry entry) => entry.Key.StartsWith(Prefix, StringComparison.Ordinal);
    }
}
