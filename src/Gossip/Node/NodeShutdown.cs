using Gossip.Paxos;
using Gossip.Runtime;

namespace Gossip.Node;

/// <summary>The steps by which a running node ends its work, hands over its votes and leaves its cluster, each within its share of the stop timeout.</summary>
internal sealed class NodeShutdown(GossipNode node, NodeComponents parts)
{
    /// <summary>
    /// The fraction of the stop timeout that is spent on draining handlers and reliable messages. The rest is reserved for leaving the cluster.
    /// </summary>
    private const double DrainShare = 0.8;

    /// <summary>The fraction of the stop timeout that work with a lock has for ending. It includes <see cref="DrainShare"/>.</summary>
    private const double LockShare = 0.9;

    /// <summary>The fraction of the stop timeout in which the node's clients move their subscriptions. It is part of <see cref="DrainShare"/>.</summary>
    private const double ClientShare = 0.3;

    private NodeRuntime Runtime => parts.Runtime;

    private TimeSpan Timeout => node.Options.StopTimeout;

    private TimeProvider Time => node.Context.TimeProvider;

    /// <summary>Leaves the cluster, but lets handlers run. The token cancels only the wait for other members.</summary>
    public async Task LeaveAsync(CancellationToken cancellationToken)
    {
        using var stopTimeout = new CancellationTokenSource(Timeout, Time);
        using var handover = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stopTimeout.Token);
        await node.Topics.Handover.RunAsync(Timeout * ClientShare, handover.Token).ConfigureAwait(false);
        await Task.WhenAll(EndLockWorkAsync(Task.CompletedTask, handover.Token), HandOverAsync(handover.Token)).ConfigureAwait(false);
        await CloseLeaseAsync(handover.Token).ConfigureAwait(false);
        await Runtime.LeaveAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Drains running work and leaves the cluster. Leaving has its own timeout, so a hanging handler cannot use up the time that leaving needs.
    /// </summary>
    public async Task DrainAndLeaveAsync(bool hasLeft, CancellationToken cancellationToken)
    {
        using var drainTimeout = new CancellationTokenSource(Timeout * DrainShare, Time);
        using var drain = CancellationTokenSource.CreateLinkedTokenSource(drainTimeout.Token, cancellationToken);
        using var lockTimeout = new CancellationTokenSource(Timeout * LockShare, Time);
        using var lockWork = CancellationTokenSource.CreateLinkedTokenSource(lockTimeout.Token, cancellationToken);
        using var stopTimeout = new CancellationTokenSource(Timeout, Time);
        var shouldLeave = !hasLeft && Runtime.Failure is null;
        try
        {
            if (shouldLeave)
            {
                await (node.ClusterShutdownGuard?.BeginAsync() ?? Task.CompletedTask).ConfigureAwait(false);
                await node.Topics.Handover.RunAsync(Timeout * ClientShare, drain.Token).ConfigureAwait(false);
                await Runtime.AnnounceLeavingAsync().ConfigureAwait(false);
            }

            node.Messages.Service.RefusesAfterDrain = node.ClusterShutdownGuard is { HasBegun: true };
            var handlers = Task.WhenAll(Runtime.Services.Select(service => service.DrainAsync(drain.Token)));
            await Task.WhenAll(
                handlers,
                shouldLeave ? EndLockWorkAsync(handlers, lockWork.Token) : Task.CompletedTask,
                shouldLeave ? HandOverInTurnAsync(drain.Token) : Task.CompletedTask).ConfigureAwait(false);
            if (shouldLeave)
            {
                using var leavingTimeout = new CancellationTokenSource(Timeout * (1 - DrainShare), Time);
                using var leaving = CancellationTokenSource.CreateLinkedTokenSource(leavingTimeout.Token, stopTimeout.Token, cancellationToken);
                await CloseLeaseAsync(leaving.Token).ConfigureAwait(false);
                if (node.ClusterShutdownGuard is { HasBegun: true } stop)
                {
                    await LeaveWithOthersAsync(stop, drain.Token, cancellationToken).ConfigureAwait(false);
                }
                else
                {
                    await Runtime.LeaveAsync(leaving.Token).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException)
        {
            GossipLog.StopTimedOut(node.Logger, Timeout);
        }
        catch (GossipStateException)
        {
            // The node's protocol loop (the pump) failed and has already logged the reason.
        }
        finally
        {
            node.Messages.Service.Close();
        }
    }

    private async Task LeaveWithOthersAsync(ClusterShutdownGuard stop, CancellationToken deadline, CancellationToken cancellationToken)
    {
        await stop.FinishAsync(cancellationToken).ConfigureAwait(false);
        if (FindOwnVotes().Any())
        {
            await stop.WaitForOthersAsync(FindOwnVotes, deadline, cancellationToken).ConfigureAwait(false);
        }

        using var timeout = new CancellationTokenSource(Timeout * (1 - DrainShare), Time);
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        await Runtime.LeaveAsync(leaving.Token).ConfigureAwait(false);
    }

    /// <summary>Gets the voters of each register on which this node votes.</summary>
    private IEnumerable<Configuration> FindOwnVotes()
    {
        Configuration?[] registers = [parts.Table?.Agreement.Voters, parts.LockStore?.Register.Voters];
        return registers.OfType<Configuration>().Where(voters => voters.HasVoterOn(node.Id));
    }

    /// <summary>
    /// Ends the work that holds locks. Leaders and handlers come first, because they may need locks in order to finish. They get half of the stop timeout
    /// for that, so that work which watches only a lock's token has time to end too.
    /// </summary>
    private async Task EndLockWorkAsync(Task handlers, CancellationToken cancellationToken)
    {
        await Task.WhenAll(node.Locks.EndLeadershipsAsync(), handlers).WaitAsync(Timeout / 2, Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (parts.LockStore?.Locks.DrainAsync(cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
    }

    private Task CloseLeaseAsync(CancellationToken cancellationToken) => parts.LockStore?.Locks.CloseAsync(cancellationToken) ?? Task.CompletedTask;

    private Task HandOverAsync(CancellationToken deadline) =>
        Task.WhenAll(Runtime.Services.Select(service => service.LeaveAsync(deadline)));

    private async Task HandOverInTurnAsync(CancellationToken deadline)
    {
        var turn = NodeSetup.StopsInOrder(node.Options) ? OrderedShutdown.WaitForTurnAsync(node.Context, Timeout, deadline) : Task.FromResult(true);
        if (node.ClusterShutdownGuard is { HasBegun: true } stop && FindOwnVotes().Any())
        {
            await stop.WaitForSignalsAsync(Timeout, deadline).ConfigureAwait(false);
        }

        if (await turn.ConfigureAwait(false))
        {
            await HandOverAsync(deadline).ConfigureAwait(false);
        }
    }
}
