namespace Gossip.Hosting;

/// <summary>Finds the option that a misspelled name probably means.</summary>
internal static class SpellingSuggestion
{
    /// <summary>Whether two names differ in at most half of their letters.</summary>
    public static bool IsNear(string actual, string candidate) => Distance(actual, candidate) * 2 <= Math.Max(actual.Length, candidate.Length);

    /// <summary>Whether a name is a known one with a few wrong letters, with its letters mixed up, or cut short.</summary>
    public static bool Resembles(string actual, string known)
    {
        const int LettersPerSlip = 4;
        var hasFewSlips = Distance(actual, known) <= Math.Max(1, known.Length / LettersPerSlip);
        var isMixedUp = actual.ToUpperInvariant().Order().SequenceEqual(known.ToUpperInvariant().Order());
        var isCutShort = known.Contains(actual, StringComparison.OrdinalIgnoreCase);
        return IsNear(actual, known) && (hasFewSlips || isMixedUp || isCutShort);
    }

    /// <summary>Whether a name is too long to equal an option's by chance.</summary>
    public static bool IsDistinctive(string name) => name.Length >= 12;

    /// <summary>Whether a name is a distinctive one with two wrong letters at most.</summary>
    public static bool IsSlipOf(string actual, string known) => IsDistinctive(known) && Distance(actual, known) <= 2;

    /// <summary>Computes the edit distance (Levenshtein 1966), ignoring case: the number of letters that must be changed, added or removed.</summary>
    public static int Distance(string from, string to)
    {
        var row = Enumerable.Range(0, to.Length + 1).ToArray();
        for (var i = 0; i < from.Length; i++)
        {
            var diagonal = row[0]++;
            for (var j = 0; j < to.Length; j++)
            {
                var substitution = diagonal + (char.ToUpperInvariant(from[i]) == char.ToUpperInvariant(to[j]) ? 0 : 1);
                diagonal = row[j + 1];
                row[j + 1] = Math.Min(substitution, 1 + Math.Min(row[j], diagonal));
            }
        }

        return row[^1];
    }
}
