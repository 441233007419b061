using System.Globalization;
using System.Text.RegularExpressions;

namespace Gossip.Twins.Tests;

/// <summary>What a rollout has done to the ledgers of one cluster. All arguments go by the ledger's key.</summary>
/// <param name="stored">The rows in the database.</param>
/// <param name="confirmed">The number of calls that have succeeded.</param>
/// <param name="activated">The ledgers that were activated between the two calls of the idle ones.</param>
internal sealed partial class LedgerResult(ILookup<string, StoredState> stored, Dictionary<string, int> confirmed, HashSet<string> activated)
{
    /// <summary>Gets the names and the JSON of a ledger's rows.</summary>
    public string RowsOf(LedgerKey key) => string.Join(", ", stored[$"{key}"].Select(static row => $"{row.Name} {row.Json}").Order(StringComparer.Ordinal));

    public int ConfirmedCallsOf(LedgerKey key) => confirmed.GetValueOrDefault($"{key}");

    /// <summary>Gets the highest count in a ledger's rows. A ledger that has used two rows lacks some calls in each.</summary>
    public int StoredCallsOf(LedgerKey key) => stored[$"{key}"].Select(CountIn).DefaultIfEmpty().Max();

    /// <summary>Only a migration activates a ledger that gets no call.</summary>
    public bool HasMigrated(LedgerKey idle) => activated.Contains($"{idle}");

    public bool HasLostWrite(LedgerKey key) => StoredCallsOf(key) < ConfirmedCallsOf(key);

    private static int CountIn(StoredState row) =>
        CountMember().Match(row.Json) is { Success: true } match ? int.Parse(match.Groups["count"].Value, CultureInfo.InvariantCulture) : 0;

    [GeneratedRegex("""
        "Count":(?<count>\d+)
        """)]
    private static partial Regex CountMember();
}
