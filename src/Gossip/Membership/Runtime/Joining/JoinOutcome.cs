using System.Globalization;
using Gossip.Primitives;

namespace Gossip.Runtime;

/// <summary>The outcome of a join through one endpoint of an address.</summary>
internal readonly record struct JoinOutcome(JoinResult Result, NodeEndpoint Endpoint)
{
    /// <summary>The maximum number of failures quoted in one error message. A name can resolve to hundreds of endpoints that do not answer.</summary>
    private const int MaxQuoted = 8;

    /// <summary>
    /// Combines the failures of all endpoints into one outcome, whose message lists the endpoints. The most informative failure determines the
    /// <see cref="JoinFailure"/>: a refusal by a gossip node says more than no answer.
    /// </summary>
    public static JoinOutcome CombineFailures(string address, IReadOnlyList<JoinOutcome> failed)
    {
        var mostInformative = failed.MaxBy(static outcome => Rank(outcome.Result.Failure));
        if (failed.Count == 1)
        {
            return mostInformative;
        }

        var causes = failed.Take(MaxQuoted).GroupBy(static outcome => outcome.Result.Problem, StringComparer.Ordinal).Select(DescribeCause);
        var rest = failed.Count > MaxQuoted ? string.Create(CultureInfo.InvariantCulture, $" {failed.Count - MaxQuoted} more failed.") : "";
        var problem = $"resolves to {failed.Count} endpoints. {string.Join(' ', causes)}{rest}";
        var error = new GossipJoinException(mostInformative.Result.Failure, $"Cannot join through {UntrustedText.Clean(address)}, which {problem}");
        return mostInformative with { Result = mostInformative.Result with { Error = error, Problem = $"it {problem}", Resolved = null } };
    }

    private static string DescribeCause(IGrouping<string?, JoinOutcome> cause)
    {
        var endpoints = string.Join(", ", cause.Select(static outcome => outcome.Endpoint));
        return $"At {endpoints}: {cause.Key ?? cause.First().Result.Error!.Message}";
    }

    private static int Rank(JoinFailure failure) => failure switch
    {
        JoinFailure.Stopped => 4,
        JoinFailure.Self => 0,
        JoinFailure.Unreachable => 1,
        JoinFailure.TimedOut => 2,
        _ => 3,
    };
}
