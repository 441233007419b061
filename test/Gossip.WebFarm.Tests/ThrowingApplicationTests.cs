using System.Diagnostics.Metrics;
using Gossip.Caching;
using Gossip.ServiceDiscovery;
using Gossip.Tests.Node;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Gossip.WebFarm.Tests;

/// <summary>The application's loggers, listeners and callbacks throw inside background services, whose exceptions would stop the host.</summary>
[Real]
public sealed class ThrowingApplicationTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Schedule_continues_when_its_logger_or_a_meter_listener_throws(bool isLogger)
    {
        using var runs = new SemaphoreSlim(0);
        using var logs = new ThrowingLogs();
        using var listener = new MeterListener();
        await using var cluster = new LocalCluster();
        var app = await cluster.AddWebAsync(builder =>
        {
            builder.Services.AddSingleton(runs).AddGossipSchedule<Job>("* * * * * *", new() { Name = "job" });
            builder.Services.Configure<GossipOptions>(static options => options.Table = new() { AcceptLoss = true });
            if (isLogger)
            {
                builder.Logging.AddProvider(logs);
            }
        });
        var meters = app.Get<IMeterFactory>();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (!isLogger && instrument.Meter.Scope == meters)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>(static (_, _, _, _) => throw new NotSupportedException());
        listener.SetMeasurementEventCallback<long>(static (_, _, _, _) => throw new NotSupportedException());
        listener.Start();
        var stopping = app.Get<IHostApplicationLifetime>().ApplicationStopping;

        await Awaiting.UntilAsync(() => runs.CurrentCount >= 3 || stopping.IsCancellationRequested);

        Assert.False(stopping.IsCancellationRequested);
    }

    [Fact]
    public async Task Discovery_continues_when_a_change_callback_throws()
    {
        await using var cluster = new LocalCluster();
        var app = await cluster.AddWebAsync(static builder => builder.Services.AddGossipServiceDiscovery(static options => options.DrainTime = default));
        var urls = app.Get<MemberUrls>();

        for (var port = 1; port <= 2; port++)
        {
            var called = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            urls.ChangeToken.RegisterChangeCallback(
                _ =>
                {
                    called.SetResult();
                    throw new NotSupportedException();
                },
                state: null);
            await app.Node().SetMetadataAsync(MemberUrls.KeyOf("https"), $"https://127.0.0.1:{port}", Token);
            await Task.WhenAny(called.Task, urls.ExecuteTask!).InTime();
        }

        Assert.False(urls.ExecuteTask!.IsCompleted);
    }

    [Fact]
    public async Task Cache_stops_loudly_when_its_sweep_fails()
    {
        await using var cluster = new LocalCluster();
        using var meter = new Meter("sweep");
        using var log = new LogLines();
        var time = new BreakingTime();
        using var cache = new CacheNode(await cluster.AddAsync(), new(), application: "", long.MaxValue, meter, log, time);

        time.SweepWithBrokenClock();

        await Awaiting.UntilAsync(async () => (await cache.CheckHealthAsync(new(), Token)).Status == HealthStatus.Unhealthy);
        Assert.Equal(1, log.Count("The cache has stopped"));
    }

    private sealed class Job(SemaphoreSlim runs) : IScheduledJob
    {
        public Task RunAsync(Occurrence occurrence, CancellationToken cancellationToken)
        {
            runs.Release();
            return Task.CompletedTask;
        }
    }

    private sealed class BreakingTime : TimeProvider
    {
        private TimerCallback? _sweep;
        private int _brokenThread;

        public void SweepWithBrokenClock()
        {
            _brokenThread = Environment.CurrentManagedThreadId;
            _sweep!(null);
            _brokenThread = 0;
        }

        public override long GetTimestamp() => _brokenThread == Environment.CurrentManagedThreadId ? throw new NotSupportedException() : base.GetTimestamp();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (period == TimeSpan.FromMinutes(1))
            {
                _sweep = callback;
            }

            return base.CreateTimer(callback, state, dueTime, period);
        }
    }

    private sealed class ThrowingLogs : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) =>
            new LogLines(categoryName == "Gossip.Schedules" ? static _ => throw new NotSupportedException() : null);

        public void Dispose()
        {
        }
    }
}
