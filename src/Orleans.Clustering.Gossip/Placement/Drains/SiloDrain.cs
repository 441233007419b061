using System.Diagnostics.CodeAnalysis;
using Gossip;
using Gossip.Runtime;
using Gossip.Silos;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Cordons and drains this silo. The state is the node's metadata, so a restart ends it. Thread-safe.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The semaphore has no wait handle, so there is nothing to release.")]
internal sealed partial class SiloDrain(GossipNode node, LocalGrains grains, GrainMover mover, CordonPropagation propagation, SafeLogger<SiloDrain> logger)
    : ILifecycleParticipant<ISiloLifecycle>
{
    private static readonly SiloCommand SeeCordon = new(SiloCommandKind.SeeCordon);

    private readonly SemaphoreSlim _gate = new(1, 1);

    /// <summary>The latest drain, or null.</summary>
    public MoveJob? Job { get; private set; }

    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(SiloDrain), ServiceLifecycleStage.Active, static _ => Task.CompletedTask, OnStopAsync);

    public Task CordonAsync(CancellationToken cancellationToken) => InTurnAsync(
        async () =>
        {
            if (!SiloMetadata.IsCordoned(node.View.Local))
            {
                await SetStateAsync(SiloMetadata.Cordoned).ConfigureAwait(false);
            }

            await ConfirmAsync(SeeCordon, cancellationToken).ConfigureAwait(false);
        },
        cancellationToken);

    public Task UncordonAsync(CancellationToken cancellationToken) => InTurnAsync(
        async () =>
        {
            await CancelJobAsync().ConfigureAwait(false);
            await node.DeleteMetadataAsync(SiloMetadata.CordonKey, CancellationToken.None).ConfigureAwait(false);
            LogState("accepting new grains");
            await ConfirmAsync(new SiloCommand(SiloCommandKind.SeeNoCordon), cancellationToken).ConfigureAwait(false);
        },
        cancellationToken);

    /// <summary>Starts a drain of all grains, or returns the running one.</summary>
    public Task<MoveJob> StartAsync(CancellationToken cancellationToken) =>
        StartAsync(new GrainMoveLoop(mover, grains.All, StayReason.Busy), cancellationToken);

    /// <summary>Starts a drain, or returns the running one.</summary>
    public async Task<MoveJob> StartAsync(GrainMoveLoop run, CancellationToken cancellationToken)
    {
        await InTurnAsync(StartUnlessRunningAsync, cancellationToken).ConfigureAwait(false);
        return Job!;

        async Task StartUnlessRunningAsync()
        {
            if (Job is not { IsRunning: true })
            {
                await SetStateAsync(SiloMetadata.Draining).ConfigureAwait(false);
                await ConfirmAsync(SeeCordon with { KeepsAddresses = true }, cancellationToken).ConfigureAwait(false);
                Job = new MoveJob(run, (result, error) => OnEndedAsync(run, result, error));
            }
        }
    }

    /// <summary>Ends the drain, also one that is just starting. The cordon stays.</summary>
    public Task CancelAsync(CancellationToken cancellationToken) => InTurnAsync(CancelJobAsync, cancellationToken);

    private async Task OnStopAsync(CancellationToken cancellationToken) =>
        await CancelJobAsync().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private Task CancelJobAsync() => Job?.CancelAsync() ?? Task.CompletedTask;

    private async Task InTurnAsync(Func<Task> change, CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await change().ConfigureAwait(false);
        }
        finally
        {
            _gate.Release();
        }
    }

    private async Task SetStateAsync(string state)
    {
        await node.SetMetadataAsync(SiloMetadata.CordonKey, state, CancellationToken.None).ConfigureAwait(false);
        LogState(state);
    }

    private async Task ConfirmAsync(SiloCommand question, CancellationToken cancellationToken)
    {
        var unaware = await propagation.FindUnawareAsync(question, cancellationToken).ConfigureAwait(false);
        if (question.Kind == SiloCommandKind.SeeCordon && unaware.Count > 0)
        {
            LogUnaware(unaware);
        }
    }

    private async Task OnEndedAsync(GrainMoveLoop run, MigrationReport? result, Exception? error)
    {
        if (error is not null)
        {
            LogFailed(run.Progress, error);
        }
        else if (result is null)
        {
            LogCancelled(run.Progress);
        }
        else
        {
            LogEnded(result);
        }

        await ConfirmAsync(SeeCordon, CancellationToken.None).ConfigureAwait(false); // again, so that the others forget the old addresses
        await SetStateAsync(result is { Stayed.Count: 0 } ? SiloMetadata.Drained : SiloMetadata.Cordoned).ConfigureAwait(false);
    }

    [LoggerMessage(84, LogLevel.Information, "This silo is {State}.")]
    private partial void LogState(string state);

    [LoggerMessage(85, LogLevel.Warning, "The silos {Silos} have not confirmed the cordon of this silo, so they may still place grains here. "
        + "Check that they call AddGossipPlacement(), and that gossip reaches them.")]
    private partial void LogUnaware(List<string> silos);

    [LoggerMessage(86, LogLevel.Information, "The drain of this silo has finished: {Result}.")]
    private partial void LogEnded(MigrationReport result);

    [LoggerMessage(95, LogLevel.Information, "The drain of this silo was cancelled: {Progress}.")]
    private partial void LogCancelled(MigrationReport progress);

    [LoggerMessage(100, LogLevel.Error, "The drain of this silo failed: {Progress}. The silo stays cordoned. Drain it again to move the remaining grains.")]
    private partial void LogFailed(MigrationReport progress, Exception error);
}
