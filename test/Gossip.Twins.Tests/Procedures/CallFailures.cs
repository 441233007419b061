using System.Text.RegularExpressions;

namespace Gossip.Twins.Tests.Procedures;

/// <summary>Compares the failed calls of a rollout with those of its control.</summary>
internal static partial class CallFailures
{
    /// <summary>Chance fails one or two calls of a kind in a rollout. A wrong migration fails one for each of the 200 counters of a silo.</summary>
    public const int Chance = 10;

    /// <summary>Orleans fails the calls that reach a silo just as it stops. Their number depends only on the load of the machine.</summary>
    private static readonly string[] KindsOfAnyStop = ["OrleansMessageRejectionException: Silo stopping", "SiloUnavailableException: The target"];

    /// <summary>Plain Orleans has these too, but so rarely that most runs of the control miss them.</summary>
    private static readonly string[] RareKinds = ["InconsistentStateException: Version conflict", "TimeoutException: Response did"];

    /// <summary>Gets the failures of ours that neither the control nor chance explains.</summary>
    public static IEnumerable<string> FindUnexplained(string[] ours, string[] control)
    {
        var ourCounts = ours.CountBy(KindOf).ToDictionary();
        var controlCounts = control.CountBy(KindOf).ToDictionary();
        return ours.Where(failure => PlacementError().IsMatch(failure) || !IsExplained(KindOf(failure)));

        bool IsExplained(string kind)
        {
            var inControl = controlCounts.GetValueOrDefault(kind);
            var isOrleansOwn = inControl > 0 || RareKinds.Contains(kind);
            return KindsOfAnyStop.Contains(kind) || (isOrleansOwn && ourCounts[kind] <= inControl + Chance);
        }
    }

    public static string Summarize(string[] failures) =>
        string.Join(", ", failures.CountBy(KindOf).Select(static kind => $"{kind.Value} of '{kind.Key}'").DefaultIfEmpty("none"));

    /// <summary>Gets the type and the first two words, because Orleans has one type for a stop and for a call that was forwarded too often.</summary>
    private static string KindOf(string failure) => string.Join(' ', failure.Split(' ').Take(3));

    [GeneratedRegex("requires the tag|are compatible|[Pp]lacement")]
    private static partial Regex PlacementError();
}
