using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using Gossip;
using Gossip.Primitives;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Converts between reminders and entries of the key-value store. The key is <c>orleans/reminders/HASH/NAME/GRAIN</c>. Orleans assigns ranges of grain hashes
/// to silos. The hash therefore comes first, so that a range of hashes is a range of keys. The value holds the start time and the period as text.
/// </summary>
internal static class ReminderRow
{
    /// <summary>The prefix of all reminder keys.</summary>
    public const string KeyPrefix = $"{SiloStore.KeyPrefix}reminders/";

    private const int HashDigits = 8;

    public static string KeyOf(GrainId grain, string name) => $"{PrefixOf(grain)}{Uri.EscapeDataString(name)}/{grain}";

    /// <summary>Checks that a reminder's key fits. It must hold the whole id, because a silo finds the grains of its range by listing keys.</summary>
    /// <exception cref="ReminderException">The grain's key is too long.</exception>
    public static void CheckLength(GrainId grain, string name)
    {
        var excess = Encoding.UTF8.GetByteCount(KeyOf(grain, name)) - GossipStore.MaxKeySize;
        if (excess > 0)
        {
            var size = Encoding.UTF8.GetByteCount(grain.Key.ToString());
            throw new ReminderException(
                $"The key of grain {UntrustedText.Quote(grain.ToString())} has {size} bytes of UTF-8, but with the reminder '{UntrustedText.Quote(name)}' "
                + $"the limit is {Math.Max(size - excess, 0)}. Give the grain a shorter key, such as a hash, or give the reminder a shorter name.");
        }
    }

    /// <summary>Gets the key prefix of a grain's reminders. The few other grains with the same hash share it.</summary>
    public static string PrefixOf(GrainId grain) => $"{KeyPrefix}{FormatHash(grain.GetUniformHashCode())}/";

    /// <summary>Gets the ranges of keys for the hashes in (begin, end]. Those wrap around when begin is not less than end. An empty text is no end.</summary>
    public static (string From, string Until)[] KeysOf(uint begin, uint end) =>
        begin < end ? [(KeyAfter(begin), KeyAfter(end))] : [(KeyAfter(begin), ""), (KeyPrefix, KeyAfter(end))];

    public static string ValueOf(ReminderEntry entry) =>
        string.Create(CultureInfo.InvariantCulture, $"{DateTime.SpecifyKind(entry.StartAt, DateTimeKind.Utc):O} {entry.Period:c}");

    /// <summary>Reads a reminder. Returns false for an entry in any other format, because one foreign entry must not stop all reminders.</summary>
    public static bool TryRead(StoreEntry entry, [NotNullWhen(true)] out ReminderEntry? reminder)
    {
        reminder = null;
        var key = entry.Key.AsSpan(KeyPrefix.Length);
        var value = entry.Value.Kind == PayloadKind.Text ? entry.ReadText().AsSpan() : [];
        Span<Range> keyParts = stackalloc Range[3];
        Span<Range> valueParts = stackalloc Range[2];
        if (key.Split(keyParts, '/') == keyParts.Length
            && key[keyParts[0]].Length == HashDigits
            && GrainId.TryParse(key[keyParts[2]], CultureInfo.InvariantCulture, out var id)
            && value.Split(valueParts, ' ') == valueParts.Length
            && DateTime.TryParseExact(value[valueParts[0]], "O", CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind, out var startAt)
            && TimeSpan.TryParseExact(value[valueParts[1]], "c", CultureInfo.InvariantCulture, out var parsedPeriod))
        {
            reminder = new ReminderEntry
            {
                GrainId = id,
                ReminderName = Uri.UnescapeDataString(key[keyParts[1]]),
                StartAt = startAt,
                Period = parsedPeriod,
                ETag = SiloStore.EtagOf(entry.Version),
            };
        }

        return reminder is not null;
    }

    /// <summary>In a key, a slash follows the hash, and sorts before the digits.</summary>
    private static string KeyAfter(uint hash) => $"{KeyPrefix}{FormatHash(hash)}0";

    private static string FormatHash(uint hash) => hash.ToString("X8", CultureInfo.InvariantCulture);
}
