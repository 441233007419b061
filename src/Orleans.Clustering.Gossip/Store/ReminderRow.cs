using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Converts between reminders and entries of the key-value store. The key is <c>orleans/reminders/HASH/NAME/GRAIN</c>. Orleans assigns ranges of grain hashes
/// to silos. The hash therefore comes first, so that a silo can list its range by key prefix. The value holds the start time and the period as text.
/// </summary>
internal static class ReminderRow
{
    /// <summary>The prefix of all reminder keys.</summary>
    public const string KeyPrefix = $"{SiloStore.KeyPrefix}reminders/";

    private const int HashDigits = 8;

    public static string KeyOf(GrainId grain, string name) => $"{PrefixOf(grain)}{Uri.EscapeDataString(name)}/{grain}";

    /// <summary>Gets the key prefix of a grain's reminders. The few other grains with the same hash share it.</summary>
    public static string PrefixOf(GrainId grain) => $"{KeyPrefix}{FormatHash(grain.GetUniformHashCode())}/";

    /// <summary>Gets the longest prefix common to all keys whose hash is between begin and end.</summary>
    public static string PrefixOf(uint begin, uint end)
    {
        var digits = FormatHash(begin);
        return begin < end ? KeyPrefix + digits[..digits.AsSpan().CommonPrefixLength(FormatHash(end))] : KeyPrefix;
    }

    /// <summary>Whether the hash is in (begin, end]. The range wraps around when begin is not less than end.</summary>
    public static bool IsBetween(uint hash, uint begin, uint end) => begin < end ? hash > begin && hash <= end : hash > begin || hash <= end;

    public static string ValueOf(ReminderEntry entry) =>
        string.Create(CultureInfo.InvariantCulture, $"{DateTime.SpecifyKind(entry.StartAt, DateTimeKind.Utc):O} {entry.Period:c}");

    /// <summary>Reads a reminder. Returns false for an entry in any other format, because one foreign entry must not stop all reminders.</summary>
    public static bool TryRead(StoreEntry entry, [NotNullWhen(true)] out ReminderEntry? reminder)
    {
        reminder = null;
        if (entry.Value.Kind == PayloadKind.Text
            && entry.Key[KeyPrefix.Length..].Split('/', 3) is [{ Length: HashDigits }, var name, var grain]
            && GrainId.TryParse(grain, CultureInfo.InvariantCulture, out var id)
            && entry.ReadText().Split(' ') is [var start, var period]
            && DateTime.TryParseExact(start, "O", CultureInfo.InvariantCulture, DateTimeStyles.RoundtripKind, out var startAt)
            && TimeSpan.TryParseExact(period, "c", CultureInfo.InvariantCulture, out var parsedPeriod))
        {
            reminder = new ReminderEntry
            {
                GrainId = id,
                ReminderName = Uri.UnescapeDataString(name),
                StartAt = startAt,
                Period = parsedPeriod,
                ETag = SiloStore.EtagOf(entry.Version),
            };
        }

        return reminder is not null;
    }

    private static string FormatHash(uint hash) => hash.ToString("X8", CultureInfo.InvariantCulture);
}
