using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Hosting;

/// <summary>Runs a service while this node is the leader of an election. The service gets a new scope each time the node becomes the leader.</summary>
internal sealed class LeaderService<TService>(
    GossipLocks locks, IServiceScopeFactory scopes, ILoggerFactory loggers, TimeProvider time, string name, LeadOptions? options)
        : BackgroundService, IHostedLifecycleService
    where TService : class, IHostedService
{
    /// <summary>How long this node stays out of the election after the service fails, so that another node can take over.</summary>
    private static readonly TimeSpan FailureRetryDelay = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = new SafeLogger(loggers.CreateLogger("Gossip"));

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Stops the service before the host stops the node or the silo, regardless of the order in which they were registered.</summary>
    public Task StoppingAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await locks.LeadAsync(name, RunAsync, options, stoppingToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                // StoppingAsync can cancel the token before the host signals ApplicationStopping. The host would then treat this exception as a failure.
            }
            catch (ObjectDisposedException) when (stoppingToken.IsCancellationRequested)
            {
                // A host that is disposed without a stop disposes its services while this one still uses them.
            }
            catch (GossipStateException error) when (error.State is GossipNodeState.Stopping or GossipNodeState.Stopped)
            {
                return;
            }
            catch (Exception error)
            {
                LeaderLog.Failed(_logger, typeof(TService).Name, name, FailureRetryDelay, error);
                await Task.Delay(FailureRetryDelay, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task RunAsync(GossipLock leadership, CancellationToken cancellationToken)
    {
        LeaderLog.Leads(_logger, name, typeof(TService).Name);
        var scope = scopes.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            scope.ServiceProvider.GetRequiredService<LeaderScope>().Leadership = leadership;
            var service = scope.ServiceProvider.GetRequiredService<TService>();
            try
            {
                await service.StartAsync(cancellationToken).ConfigureAwait(false);
                await ((service as BackgroundService)?.ExecuteTask ?? Task.CompletedTask).WaitAsync(cancellationToken).ConfigureAwait(false);

                // As in any host, a service counts as running until it is stopped, even if ExecuteAsync has returned. The node stays the leader, so that no
                // other node runs the service again. Unlike a delay, this wait ends without the thread pool.
                await new TaskCompletionSource().Task.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (Exception e) when (IsInterruption(e) && leadership.IsHeld && !cancellationToken.IsCancellationRequested)
            {
                // Disposing the scope disposes an injected lock, which ends the term. The election would then mistake this failure for lost leadership.
                throw new InvalidOperationException($"The service was interrupted while this node was still the leader: {e.Message}", e);
            }
            finally
            {
                await service.StopAsync(CancellationToken.None).ConfigureAwait(false);
                LeaderLog.Ended(_logger, name, typeof(TService).Name);
            }
        }
    }

    /// <summary>Whether an exception is a cancellation, such as the timeout of an HTTP request, or the loss of another lock.</summary>
    private bool IsInterruption(Exception error) => error is OperationCanceledException || (error is LockLostException lost && lost.Name != name);
}

/// <summary>Makes the leader's lock available to the services in its scope.</summary>
internal sealed class LeaderScope
{
    public GossipLock? Leadership { get; set; }
}
