using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Numerics;
using System.Text;
using Gossip;
using Gossip.Primitives;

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
    private const int DigitBits = 4;
    private const long Ring = 1L << (HashDigits * DigitBits);

    /// <summary>The least number of blocks in a range. More blocks mean more requests, and fewer rows of other silos.</summary>
    private const int BlocksPerRange = 8;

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

    /// <summary>
    /// Gets key prefixes that cover the hashes in (begin, end], and do not overlap. They cover at most a quarter more than the range, and are fewer than 50.
    /// </summary>
    public static IEnumerable<string> PrefixesOf(uint begin, uint end)
    {
        // Positions count on past the end of the ring. Both ends are rounded outwards to a block of hashes that share a prefix.
        var length = begin == end ? Ring : unchecked(end - begin);
        var block = 1L << (BitOperations.Log2((ulong)length / BlocksPerRange) / DigitBits * DigitBits);
        var next = (begin + 1L) / block * block;
        var stop = (begin + length + block) / block * block;
        if (stop - next >= Ring)
        {
            next = 0;
            stop = Ring;
        }

        while (next < stop)
        {
            var freeDigits = Math.Min(BitOperations.TrailingZeroCount(next), BitOperations.Log2((ulong)(stop - next))) / DigitBits;
            yield return KeyPrefix + FormatHash(unchecked((uint)next))[..^freeDigits];
            next += 1L << (freeDigits * DigitBits);
        }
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
