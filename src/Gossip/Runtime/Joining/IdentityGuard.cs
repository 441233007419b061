using Gossip.Engine;
using Gossip.Primitives;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>
/// Runs a node's <see cref="IdentityClaim"/>. The claim stays open until the node has tried its seeds, and has met a member or is a majority by itself. Until
/// then it has done no work, so it can still stop without harm.
/// </summary>
internal sealed class IdentityGuard(
    IdentityClaim claim, Claimant claimant, Pump pump, Feed<ClusterView> views, ProtocolTiming timing, TimeProvider time, ILogger logger)
{
    /// <summary>Outlasts the stop of a predecessor, and the time that older members need to find a crash, because they do not probe on a refusal.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private bool _hasTriedSeeds; // only the pump uses it

    /// <summary>
    /// Tries the seeds until none refuses the id. Members also refuse it just after a crash, while they take the earlier process for alive. They then probe
    /// that process, and accept the next attempt.
    /// </summary>
    public async Task<IReadOnlyList<JoinResult>> JoinAsync(Joiner joiner, IReadOnlyList<string> seeds, CancellationToken cancellationToken)
    {
        var startedAt = time.GetTicks();
        var results = await joiner.JoinAsync(seeds, cancellationToken).ConfigureAwait(false);
        var hasWarned = false;
        while (true)
        {
            var waited = time.Since(startedAt);
            var open = ChooseRetries(results, waited);
            var winner = await FindWinnerAsync(isLastLook: open.Count == 0, cancellationToken).ConfigureAwait(false);
            if (winner is null && open.Count == 0)
            {
                return results;
            }

            // A node that members have already accepted would stay in their views while it waits.
            var mayWait = claimant.IsNew && views.Current.Members.Length == 1;
            if ((winner is not null && !mayWait) || waited > Patience)
            {
                throw claimant.GiveWay(winner);
            }

            if (winner is { } twin)
            {
                open = [.. open.Union([twin.Endpoint.ToString()], StringComparer.Ordinal)];
                if (!hasWarned)
                {
                    hasWarned = true;
                    GossipLog.AwaitsTwin(logger, twin.Endpoint.ToString(), Patience);
                }
            }

            await Task.Delay(winner is null ? timing.CallInterval : timing.ReconnectMin, time, cancellationToken).ConfigureAwait(false);
            await (winner is null ? Task.CompletedTask : pump.CallAsync((_, _) => claim.Reopen(), cancellationToken)).ConfigureAwait(false);
            var again = await joiner.JoinAsync(open, cancellationToken).ConfigureAwait(false);
            results = [.. results.ExceptBy(open, static result => result.Address, StringComparer.Ordinal), .. again];
        }
    }

    /// <summary>Called on the pump.</summary>
    public void OnViewChanged(GossipEngine engine)
    {
        if (_hasTriedSeeds && engine.Table.PresentCount > 1)
        {
            claim.Close();
        }
    }

    public void OnMajority() => pump.Tell((_, _) => claim.Close());

    /// <summary>Called on the pump. Gets the error that stops a running node, or null if <see cref="JoinAsync"/> throws it.</summary>
    public Exception? OnLost() => _hasTriedSeeds ? claimant.GiveWay(claim.LostTo) : null;

    private static List<string> SeedsWith(JoinFailure failure, IReadOnlyList<JoinResult> results) =>
        [.. results.Where(result => result.Failure == failure).Select(static result => result.Address)];

    private List<string> ChooseRetries(IReadOnlyList<JoinResult> results, TimeSpan waited)
    {
        var refusing = SeedsWith(JoinFailure.DuplicateId, results);
        var awaitsOriginal = claimant.AwaitsOriginal && waited < timing.JoinTimeout && !results.Any(static result => result.Succeeded);
        return awaitsOriginal ? [.. refusing, .. SeedsWith(JoinFailure.Unreachable, results)] : refusing;
    }

    private async Task<Twin?> FindWinnerAsync(bool isLastLook, CancellationToken cancellationToken)
    {
        Twin? winner = null;
        await pump.CallAsync(Look, cancellationToken).ConfigureAwait(false);
        return winner;

        void Look(GossipEngine engine, Moment now)
        {
            winner = claim.LostTo;
            _hasTriedSeeds = isLastLook && winner is null;
            OnViewChanged(engine);
        }
    }
}
