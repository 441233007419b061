namespace Orleans.Clustering.Gossip;

/// <summary>Background work that runs from the time the silo becomes active until it stops.</summary>
internal abstract class SiloTask : ILifecycleParticipant<ISiloLifecycle>, ILifecycleObserver, IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private Task _task = Task.CompletedTask;

    protected SiloTask() => Stopping = _stop.Token;

    /// <summary>Fires when the silo stops.</summary>
    protected CancellationToken Stopping { get; }

    public virtual void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(GetType().Name, ServiceLifecycleStage.Active, this);

    public Task OnStart(CancellationToken cancellationToken = default)
    {
        _task = Task.Run(RunAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    public async Task OnStop(CancellationToken cancellationToken = default)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose() => _stop.Dispose();

    protected abstract Task RunAsync();
}
