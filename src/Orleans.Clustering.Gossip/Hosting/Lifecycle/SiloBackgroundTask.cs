using Gossip;
using Gossip.Runtime;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Background work that runs from the time the silo becomes active until it stops.</summary>
internal abstract partial class SiloBackgroundTask : ILifecycleParticipant<ISiloLifecycle>, ILifecycleObserver, IDisposable
{
    /// <summary>A field, because the generated log methods of subclasses use it. A log provider that throws must not end a guard of the silo.</summary>
    private protected readonly ILogger _logger;

    private readonly CancellationTokenSource _stop = new();
    private Task _task = Task.CompletedTask;
    private volatile bool _isDisposed;

    protected SiloBackgroundTask(GossipNode node, SafeLogger logger)
    {
        Node = node;
        _logger = logger;
        Stopping = _stop.Token;
    }

    protected GossipNode Node { get; }

    /// <summary>Fires when the silo stops.</summary>
    protected CancellationToken Stopping { get; }

    public virtual void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(GetType().Name, ServiceLifecycleStage.Active, this);

    public Task OnStart(CancellationToken cancellationToken = default)
    {
        _task = Task.Run(RunLoggedAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    public async Task OnStop(CancellationToken cancellationToken = default)
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose()
    {
        _isDisposed = true;
        _stop.Dispose();
    }

    protected abstract Task RunAsync();

    [LoggerMessage(115, LogLevel.Error, "The background task {Task} of this silo has ended with an error. Restart the silo, and please report the error.")]
    private partial void LogEnded(string task, Exception error);

    private async Task RunLoggedAsync()
    {
        try
        {
            await RunAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (!IsShutdown)
        {
            Node.Context.OnLoopEnded(e);
            LogEnded(GetType().Name, e);
        }
    }

    /// <summary>The node can stop before the silo, and logs its own reason.</summary>
    private bool IsShutdown => Stopping.IsCancellationRequested || _isDisposed || Node.State != GossipNodeState.Running;
}
