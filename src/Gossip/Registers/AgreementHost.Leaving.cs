namespace Gossip.Registers;

/// <content>Hands over this node's vote on the register (the table or the lock store) when the node leaves the cluster.</content>
internal sealed partial class AgreementHost
{
    private TaskCompletionSource? _mayStop;

    /// <summary>
    /// Before this node leaves, waits until the register would still have a majority without it. Another node may first have to replace it as a voter. If no
    /// node can replace it, the wait ends anyway.
    /// </summary>
    public async Task LeaveAsync(CancellationToken cancellationToken)
    {
        var mayStop = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _pump.Post((engine, now) =>
        {
            _mayStop = mayStop;
            engine.BeginShutdown(now);
        });
        try
        {
            await WaitAsync(mayStop.Task, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // If the wait was cancelled, the node leaves anyway. Warn only if the register still needs its vote.
            if (!mayStop.Task.IsCompleted
                && await InvokeAsync(static (engine, _) => engine.IsVoter && !engine.MayStop, CancellationToken.None).ConfigureAwait(false))
            {
                AgreementLog.VoteNotGivenAway(_logger, _role.Name);
            }
        }
        catch (GossipStateException)
        {
            // The pump failed and logged the reason.
        }
    }

    /// <summary>Resumes taking part in the register after the node has rejoined the cluster.</summary>
    public void Rejoin() => _pump.Post(static (engine, now) => engine.CancelShutdown(now));
}
