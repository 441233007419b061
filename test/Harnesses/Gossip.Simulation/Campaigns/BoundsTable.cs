using System.Globalization;

namespace Gossip.Simulation;

/// <summary>Compares the bounds with the worst runs. A much larger bound finds few faults, and a close one fails by chance.</summary>
internal static class BoundsTable
{
    /// <summary>The highest ratio between a bound and the worst of a thousand runs.</summary>
    private const double Loosest = 2;

    /// <summary>The lowest share of runs with differences at the start of the calm. With fewer, the worst run says nothing about the bound.</summary>
    private const double LeastUnsettled = 0.01;

    public static void Write(TextWriter output, IReadOnlyList<Campaign> campaigns)
    {
        output.WriteLine();
        Line(output, $"{"scenario",-16} {"seeds",7} {"worst s",9} {"bound s",9} {"bound/worst",12} {"unsettled",9} {"repaired",9} {"repair s",9}");
        foreach (var campaign in campaigns)
        {
            // No run had differences at the start of the calm.
            if (campaign.Slowest is { } slowest && slowest.Converged > TimeSpan.Zero)
            {
                var ratio = slowest.Bound / slowest.Converged;
                var isLoose = ratio > Loosest && campaign.Unsettled >= campaign.Seeds * LeastUnsettled;
                output.WriteLine(string.Create(
                    CultureInfo.InvariantCulture,
                    $"{campaign.Name,-16} {campaign.Seeds,7} {slowest.Converged.TotalSeconds,9:F1} {slowest.Bound.TotalSeconds,9:F1} {ratio,12:F2} "
                    + $"{campaign.Unsettled,9} {campaign.Repaired,9} {campaign.LongestRepair.TotalSeconds,9:F1}{(isLoose ? "  loose" : "")}"));
            }
        }
    }

    private static void Line(TextWriter output, FormattableString line) => output.WriteLine(line.ToString(CultureInfo.InvariantCulture));
}
