using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.SignalR;

/// <summary>Creates the backplane before the node starts, sends its last messages before the node stops, and reports its health.</summary>
internal sealed class BackplaneService(Backplane backplane) : IHostedLifecycleService, IHealthCheck
{
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StopAsync(CancellationToken cancellationToken) =>
        await backplane.DrainAsync().WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Services that stop after this one may have sent more.</summary>
    public Task StoppedAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(CheckHealth());

    private HealthCheckResult CheckHealth()
    {
        if (backplane.Running.IsCompleted)
        {
            return HealthCheckResult.Unhealthy("SignalR cannot reach other nodes, because gossip has stopped.", backplane.Running.Exception);
        }

        var failures = backplane.Failures;
        if (failures.Count > 0)
        {
            return HealthCheckResult.Degraded($"SignalR messages are queued for {string.Join("; ", failures)}");
        }

        return HealthCheckResult.Healthy();
    }
}
