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

        var messages = failed.Take(MaxQuoted).Select(static outcome => outcome.Result.Error!.Message);
        var rest = failed.Count > MaxQuoted ? string.Create(CultureInfo.InvariantCulture, $" {failed.Count - MaxQuoted} more failed.") : "";
        var message = $"Cannot join through {UntrustedText.Clean(address)}, which resolves to {failed.Count} endpoints. {string.Join(' ', messages)}{rest}";
        return mostInformative with { Result = mostInformative.Result with { Error = new GossipJoinException(mostInformative.Result.Failure, message) } };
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
