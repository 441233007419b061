using System.Diagnostics.Metrics;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching;

/// <summary>This node's part of the cache. It follows the gossip node from its construction on, and hands its entries over when the host stops.</summary>
internal sealed class CacheNode : IHostedLifecycleService, IHealthCheck, IDisposable
{
    private static readonly TimeSpan SweepPeriod = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _stopping = new();
    private readonly GossipNode _node;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly IDisposable[] _handlers;
    private readonly ITimer _sweeps;
    private readonly Task _running;

    public CacheNode(GossipNode node, GossipCacheOptions options, string application, long maxPageBytes, Meter meter, ILogger logger, TimeProvider time)
    {
        _node = node;
        _timeout = options.Timeout;
        _time = time;
        _logger = logger;
        Entries = new EntryTable(new EntryBudget(options.MaxBytes, maxPageBytes), time);
        Manager = new MembershipManager(node, Entries, options, application, logger, time);
        var server = new CacheServer(Entries, Manager, time);
        var metrics = new CacheMetrics(meter, Entries, options.MaxBytes);
        Cache = new ClusterCache(node, Entries, Manager, server, metrics, options.Timeout, time);
        _handlers =
        [
            node.Messages.HandleInline(CacheWire.StatusType, Manager.OnStatus),
            node.Messages.HandleRequestInline(CacheWire.QuickType, (request, sender) => server.Answer(request, isQuick: true, sender)),
            node.Messages.HandleRequest(CacheWire.BulkType, (request, _) => new(server.Answer(request.ReadBytes().Span, isQuick: false))),
        ];
        _sweeps = time.CreateTimer(_ => Sweep(), null, SweepPeriod, SweepPeriod);
        Heartbeats = new HeartbeatLoop(node, Manager, metrics, application, time);
        _running = RunAsync(_stopping.Token);
    }

    public ClusterCache Cache { get; }

    public EntryTable Entries { get; }

    public MembershipManager Manager { get; }

    public HeartbeatLoop Heartbeats { get; }

    /// <summary>Comes before the web server and the gossip node stop. The node goes on using the other nodes' entries until it leaves.</summary>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        Manager.Update(static membership => membership.StartHandOver());
        var served = Entries.CopiesServed;
        var progressAt = _time.GetTimestamp();
        while (true)
        {
            var changed = Manager.Changed; // before the check, so that no change is missed
            if (!IsHandingOver())
            {
                return;
            }

            // The timeout counts from the last progress, because a large cache takes long to copy.
            if (Entries.CopiesServed != served)
            {
                served = Entries.CopiesServed;
                progressAt = _time.GetTimestamp();
            }

            if (cancellationToken.IsCancellationRequested || _time.GetElapsedTime(progressAt) >= _timeout)
            {
                _logger.NotHandedOver(CacheHealth.Of(Manager).Description ?? "Raise GossipCache:Timeout and the host's ShutdownTimeout.");
                return;
            }

            await changed.WaitAsync(CacheTiming.Heartbeat, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Once a host has started, a platform may stop the old instances. They must know by then that this one can take their entries.</summary>
    public Task StartedAsync(CancellationToken cancellationToken) => Cache.StartAsync(cancellationToken).AsTask();

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(_running.IsCompleted ? HealthCheckResult.Unhealthy("The cache has stopped. See the log for the cause.") : CacheHealth.Of(Manager));

    public void Dispose()
    {
        _stopping.Cancel(); // not disposed, because the container disposes this object once for each of its registrations
        _sweeps.Dispose();
        Array.ForEach(_handlers, static handler => handler.Dispose());
    }

    private void Sweep()
    {
        try
        {
            Entries.RemoveExpired();
        }
        catch (Exception e)
        {
            // The state of the entries is unknown, so the cache stops, as it does when one of its loops fails.
            _sweeps.Dispose();
            OnFailed(e);
            _ = _stopping.CancelAsync();
        }
    }

    private void OnFailed(Exception error)
    {
        _node.Context.OnLoopEnded(error);
        _logger.Failed(error);
    }

    private bool IsHandingOver()
    {
        var isRunning = !_running.IsCompleted && !Manager.HasEnded;
        return isRunning && Manager.Read(static membership => membership.IsMember && membership.HasSuccessor);
    }

    private async Task RunAsync(CancellationToken stopping)
    {
        var copier = new PartitionCopier(Manager, Entries, _time);
        var merger = new SplitMerger(Manager, Entries, Cache, _logger);
        var ended = await Task.WhenAny(Heartbeats.RunAsync(stopping), copier.RunAsync(stopping), merger.RunAsync(stopping)).ConfigureAwait(false);
        if (ended.Exception?.InnerException is { } error && !Manager.HasEnded)
        {
            OnFailed(error);
        }

        await _stopping.CancelAsync().ConfigureAwait(false);
    }
}
