using Gossip.Engine;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Node;

/// <content>Joining and rejoining the cluster. A generation is one run of a node: each start or rejoin begins a new, higher generation.</content>
internal sealed partial class NodeRuntime
{
    /// <summary>Rejoins the cluster with a new generation after the node has left.</summary>
    public Task RejoinAsync(CancellationToken cancellationToken) => Pump.CallAsync(
        (_, now) =>
        {
            _leaving = false;
            Identity.AdvanceGeneration(_time.GetUtcNow(), above: 0, _random);
            BeginNextGeneration(now, joining: true);
            Table?.Agreement.Rejoin();
            Coordination?.Host?.Rejoin();
            return true;
        },
        cancellationToken);

    /// <summary>Waits until the table and the lock store can work without this node's votes. Called before the node leaves.</summary>
    public Task LeaveTableAsync(CancellationToken cancellationToken) => Task.WhenAll(
        Table?.Agreement.LeaveAsync(cancellationToken) ?? Task.CompletedTask,
        Coordination?.Host?.Agreement.LeaveAsync(cancellationToken) ?? Task.CompletedTask);

    /// <summary>Cancels the tokens of the node's locks, and waits until the application has released them. Cancelling the wait is no error.</summary>
    public Task DrainLocksAsync(CancellationToken cancellationToken) => Coordination?.Host?.DrainAsync(cancellationToken) ?? Task.CompletedTask;

    /// <summary>Ends the node's lease, unless a lock is still in use. Called before the node leaves.</summary>
    public Task CloseLeaseAsync(CancellationToken cancellationToken) => Coordination?.Host?.CloseAsync(cancellationToken) ?? Task.CompletedTask;

    private async Task JoinSeedsAsync(CancellationToken cancellationToken)
    {
        if (Seeds.Count == 0)
        {
            GossipLog.Alone(_logger, Seeds.Count); // logged even without seeds, because the cause may be an unset environment variable
            return;
        }

        var results = await Joiner.JoinAsync(Seeds.All, cancellationToken).ConfigureAwait(false);
        if (_options.SeedsMustResolve && results.All(result => result.Failure == JoinFailure.Unresolvable))
        {
            throw results[0].Error!;
        }

        Seeds.LogResults(results, SeedRetry.InitialDelay);
        if (!results.Any(result => result.Succeeded))
        {
            GossipLog.Alone(_logger, Seeds.Count);
            await BecomeAliveAsync(cancellationToken).ConfigureAwait(false);
        }

        await WaitForIntroductionAsync(results, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// After a successful join, waits until this node and the other members (those that its seeds know) have learned of each other. Waits no longer than the
    /// join timeout.
    /// </summary>
    public async Task WaitForIntroductionAsync(IReadOnlyList<JoinResult> results, CancellationToken cancellationToken)
    {
        if (results.Any(result => result.Succeeded))
        {
            await _introduced.Task.WaitAsync(ProtocolTiming.For(_options.Profile).JoinTimeout, _time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>
    /// Starts a generation that is higher than <paramref name="known"/>, the one that other nodes remember for this node. The node keeps its tags and
    /// metadata, and rejoins through the members that it knows.
    /// </summary>
    private void RaiseGeneration(ulong known)
    {
        if (known < Identity.Instance.Generation || _leaving)
        {
            return; // already raised, or the node is leaving or has left
        }

        Identity.AdvanceGeneration(_time.GetUtcNow(), above: known, _random);
        GossipLog.GenerationRaised(_logger, known, Identity.Instance);
        BeginNextGeneration(Pump.Now, joining: false);
    }

    private void BeginNextGeneration(Moment now, bool joining) => Pump.ReplaceEngine((previous, outbox) =>
    {
        previous.Abandon(now);
        var next = new GossipEngine(CreateEngineOptions(), outbox);
        next.Start(now, joining);
        next.InheritFacts(now, previous);
        if (!joining)
        {
            next.JoinThroughMembersOf(now, previous);
        }

        return next;
    });
}
