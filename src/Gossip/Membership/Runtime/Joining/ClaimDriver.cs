using Gossip.Primitives;
using Gossip.Swim;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>Makes the joins and the pauses that an <see cref="IdentityClaim"/> asks for. The claim belongs to the pump.</summary>
/// <param name="claim">The claim.</param>
/// <param name="yield">Called once if the node must not run. Gets the error.</param>
/// <param name="pump">The node's pump.</param>
/// <param name="timing">The timing of the protocol.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The logger.</param>
internal sealed class ClaimDriver(
    IdentityClaim claim, Func<IdentityClaim, Exception> yield, Pump pump, ProtocolTiming timing, TimeProvider time, ILogger logger)
{
    /// <summary>Whether the node has met a member, or is a majority. That is final, so any thread may ask.</summary>
    public bool IsHeld => claim.State == ClaimState.Held;

    /// <summary>Tries the seeds until the node may run.</summary>
    public async Task<IReadOnlyList<JoinResult>> JoinAsync(Joiner joiner, IReadOnlyList<string> seeds, CancellationToken cancellationToken)
    {
        var stopwatch = ValueStopwatch.StartNew(time);
        var results = await joiner.JoinAsync(seeds, cancellationToken).ConfigureAwait(false);
        var hasWarned = false;
        while (true)
        {
            var (step, winner) = await DecideAsync(results, stopwatch.Elapsed, cancellationToken).ConfigureAwait(false);
            var again = SeedsWith(JoinFailure.DuplicateId, results);
            switch (step)
            {
                case ClaimStep.Run:
                    return results;
                case ClaimStep.Yield:
                    throw yield(claim);
                case ClaimStep.AwaitOriginal:
                    again.AddRange(SeedsWith(JoinFailure.Unreachable, results));
                    break;
                case ClaimStep.AwaitStop:
                    again = [.. again.Union([winner], StringComparer.Ordinal)];
                    if (!hasWarned)
                    {
                        hasWarned = true;
                        GossipLog.AwaitsDuplicate(logger, winner, IdentityClaim.Timeout);
                    }

                    break;
            }

            await PauseAsync(step, cancellationToken).ConfigureAwait(false);
            var latest = await joiner.JoinAsync(again, cancellationToken).ConfigureAwait(false);
            results = [.. results.ExceptBy(again, static result => result.Address, StringComparer.Ordinal), .. latest];
        }
    }

    public void OnMajority() => pump.Tell((_, _) => claim.OnTakingPart());

    /// <summary>Gets the error that stops a node which had started alone. Called on the pump.</summary>
    public Exception Yield() => yield(claim);

    private static List<string> SeedsWith(JoinFailure failure, IReadOnlyList<JoinResult> results) =>
        [.. results.Where(result => result.Failure == failure).Select(static result => result.Address)];

    private async Task<(ClaimStep Step, string Winner)> DecideAsync(IReadOnlyList<JoinResult> results, TimeSpan waited, CancellationToken cancellationToken)
    {
        var isRefused = results.Any(static result => result.Failure == JoinFailure.DuplicateId);
        var awaitsSeeds = waited < timing.JoinTimeout
            && results.Any(static result => result.Failure == JoinFailure.Unreachable)
            && !results.Any(static result => result.Succeeded);
        (ClaimStep, string) decision = default;
        await pump.CallAsync(Decide, cancellationToken).ConfigureAwait(false);
        return decision;

        void Decide(GossipEngine engine, Moment now)
        {
            var round = new SeedJoinResults(waited, isRefused, awaitsSeeds, IsAccepted: engine.Table.Count > 1, HasMembers: engine.Table.PresentCount > 1);
            decision = (claim.OnSeedsTried(round), $"{claim.Winner?.Endpoint}");
        }
    }

    private async Task PauseAsync(ClaimStep step, CancellationToken cancellationToken)
    {
        if (step != ClaimStep.AwaitStop)
        {
            await Task.Delay(timing.CallInterval, time, cancellationToken).ConfigureAwait(false);
            return;
        }

        await Task.Delay(timing.ReconnectMin, time, cancellationToken).ConfigureAwait(false);
        await pump.CallAsync((_, _) => claim.OnWaited(), cancellationToken).ConfigureAwait(false);
    }
}
