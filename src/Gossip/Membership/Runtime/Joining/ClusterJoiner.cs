using Gossip.Swim;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>Brings a node into its cluster: it joins through addresses, and then waits until the node and the members know each other.</summary>
internal sealed class ClusterJoiner(Pump pump, Joiner joiner, SeedRetry seeds, TimeSpan timeout, TimeProvider time, ILogger logger)
{
    private volatile TaskCompletionSource _introduced = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Tries the seeds once. If none accepts the node, it starts as the only member.</summary>
    public async Task JoinSeedsAsync(ClaimDriver? claim, bool seedsMustResolve, CancellationToken cancellationToken)
    {
        var joining = claim?.JoinAsync(joiner, seeds.All, cancellationToken) ?? joiner.JoinAsync(seeds.All, cancellationToken);
        var results = await joining.ConfigureAwait(false);
        if (seedsMustResolve && results.Count > 0 && results.All(static result => result.Failure == JoinFailure.Unresolvable))
        {
            throw results[0].Error!;
        }

        seeds.LogResults(results, SeedRetry.InitialDelay);
        if (results.Any(static result => result.Succeeded))
        {
            await WaitForIntroductionAsync(cancellationToken).ConfigureAwait(false);
        }
        else
        {
            var outlook = (seeds.IsConfigured, results.Count) switch
            {
                (true, _) => "It keeps trying its seeds.",
                (false, > 0) => "It has no seeds, and keeps looking on this machine.",
                _ => "It has no seeds, and waits for other nodes to join it.",
            };
            GossipLog.Alone(logger, outlook); // logged even without seeds, because the cause may be an unset environment variable
            if (results.Count > 0)
            {
                await BecomeAliveAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Joins through more addresses, which become seeds.</summary>
    public async Task<IReadOnlyList<JoinResult>> JoinAsync(string[] addresses, CancellationToken cancellationToken)
    {
        seeds.Add(addresses, guessed: false);
        await pump.CallAsync(static (engine, now) => engine.AllowMerge(now), cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var results = await joiner.JoinAsync(addresses, cancellationToken).ConfigureAwait(false);
        try
        {
            await BecomeAliveAsync(cancellationToken).ConfigureAwait(false);
            if (results.Any(static result => result.Succeeded))
            {
                await WaitForIntroductionAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        catch (GossipStateException)
        {
            // The node stopped meanwhile. The results of the joins are still returned.
        }

        return results;
    }

    /// <summary>Each accepted join is followed by its own introduction.</summary>
    public void OnJoinSettled(JoinStatus status)
    {
        if (status == JoinStatus.Accepted && _introduced.Task.IsCompleted)
        {
            _introduced = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Releases the callers that wait for the introduction, because it is complete or the node has stopped.</summary>
    public void EndIntroduction() => _introduced.TrySetResult();

    /// <summary>Stops waiting for a join to succeed, and makes the node an alive member of a cluster of its own.</summary>
    private Task BecomeAliveAsync(CancellationToken cancellationToken) => pump.CallAsync(static (engine, now) => engine.BecomeAlive(now), cancellationToken);

    /// <summary>
    /// After a successful join, waits until this node and the other members (those that its seeds know) have learned of each other. Waits no longer than the
    /// join timeout.
    /// </summary>
    private async Task WaitForIntroductionAsync(CancellationToken cancellationToken)
    {
        await _introduced.Task.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }
}
