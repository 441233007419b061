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
    private readonly GossipCacheOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly IDisposable[] _handlers;
    private readonly ITimer _sweeps;
    private readonly Task _running;

    public CacheNode(IGossipMembers members, GossipMessaging messages, GossipCacheOptions options, Meter meter, ILogger logger, TimeProvider time)
    {
        (_options, _time, _logger, Table) = (options, time, logger, new EntryTable(options.MaxBytes, time));
        var link = new CacheLink(messages, options.Timeout, time);
        Rounds = new RoundKeeper(members, link, new Roster(Table, options.Copies), logger);
        var server = new CacheServer(Table, Rounds, link);
        Cache = new ClusterCache(Table, Rounds, link, server, new CacheMetrics(meter, Table, options.MaxBytes), options.Timeout, time);
        _handlers =
        [
            messages.HandleRequest(WireWriter.MessageType, (request, _) => new(MessagePayload.FromBytes(server.Answer(request.Sender, request.ReadBytes())))),
            messages.HandleRequestInline(
                WireWriter.QuickType, (request, sender) => MessagePayload.FromBytes(server.Answer(sender, request.ToArray(), isQuick: true))),
        ];
        _sweeps = time.CreateTimer(_ => Table.RemoveExpired(), null, SweepPeriod, SweepPeriod);
        _running = Task.WhenAny(Rounds.RunAsync(_stopping.Token), new Handover(Rounds, Table, link).RunAsync(_stopping.Token)).Unwrap();
    }

    public ClusterCache Cache { get; }

    public EntryTable Table { get; }

    public RoundKeeper Rounds { get; }

    /// <summary>Comes before the web server and the gossip node stop. The node goes on using the other nodes' entries until it leaves.</summary>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        if (Rounds.Round.Members.IsEmpty || Rounds.HasEnded)
        {
            return;
        }

        Rounds.Change(static roster => roster.Retire());
        using var timeout = new CancellationTokenSource(_options.Timeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            await Rounds.WaitAsync(static round => round.IsSettled, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _logger.NotHandedOver(Rounds.Obstacle ?? "Raise GossipCache:Timeout and the host's ShutdownTimeout.");
        }
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Disagreement affects all nodes at once, so it is only degraded. Unhealthy would take the whole farm out of service.</summary>
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(
        _running.IsCompleted ? HealthCheckResult.Unhealthy("The cache has stopped.", _running.Exception)
        : Rounds.Obstacle is { } obstacle ? HealthCheckResult.Degraded($"Calls of the cache are waiting. {obstacle}")
        : HealthCheckResult.Healthy());

    public void Dispose()
    {
        _stopping.Cancel(); // not disposed, because the container disposes this object once for each of its registrations
        _sweeps.Dispose();
        Array.ForEach(_handlers, static handler => handler.Dispose());
    }
}
