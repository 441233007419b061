using System.Collections.Concurrent;
using Gossip.Hosting;
using Gossip.Tests.Coordination;
using Gossip.Tests.Messaging;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Gossip.Tests.Hosting;

/// <summary>Background services that run on one node.</summary>
[Real]
public sealed class LeaderServiceTests
{
    private readonly ConcurrentQueue<string> _log = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Service_runs_on_one_node_and_moves_when_its_host_stops()
    {
        using var first = Build("first");
        await first.StartAsync(Token);
        await Awaiting.UntilAsync(() => _log.Count == 1);
        using var second = Build("second", first.Services.GetRequiredService<GossipNode>().View.Local.Address.ToString());
        await second.StartAsync(Token);
        var locks = second.Services.GetRequiredService<GossipLocks>();
        var leader = await locks.FindAsync("job", Token);
        Assert.Equal(first.Services.GetRequiredService<GossipNode>().Instance, leader?.Node);
        await Awaiting.UntilAsync(
            async () => (await second.Services.GetRequiredService<GossipNode>().ReadCoordinationAsync(Token)).FindLock("job")!.Waiting.Count == 1);

        await first.StopAsync(Token);
        await Awaiting.UntilAsync(() => _log.Count == 3);
        Assert.True((await locks.FindAsync("job", Token))!.Token > leader!.Token);
        await second.StopAsync(Token);
        Assert.Equal(["first begins", "first ends", "second begins", "second ends"], _log);
    }

    [Fact]
    public async Task Service_that_holds_the_lock_and_times_out_is_logged_as_failed()
    {
        await using var services =
            new ServiceCollection().AddSingleton(new Journal("job", _log)).AddGossipLeaderService<TimingOut>("job").BuildServiceProvider();
        using var loggers = new LoggerFactory([new Complaints(_log)]);
        using var leader = new LeaderService<TimingOut>(
            new MemoryUser(new MemoryCoordination()).Locks, services.GetRequiredService<IServiceScopeFactory>(),
            loggers, new TestClock(), "job", options: null);

        await leader.StartAsync(Token);
        await Awaiting.UntilAsync(() => _log.Count >= 2);
        await leader.StopAsync(Token);

        Assert.Contains("the request timed out", _log.ElementAt(1), StringComparison.Ordinal);
    }

    /// <summary>
    /// A clean stop moves the service within two seconds: the lock needs less than 100 ms, see <see cref="TakeoverTests"/>, and the service adds no
    /// wait, because the clock stands still here.
    /// </summary>
    [Fact]
    public async Task Service_moves_without_any_wait_when_it_stops()
    {
        var cluster = new MemoryCoordination();
        await using var services = new ServiceCollection().AddSingleton(new Journal("either", _log)).AddGossipLeaderService<Job>("job").BuildServiceProvider();
        using LeaderService<Job> first = Create(), second = Create();
        await first.StartAsync(Token);
        await Awaiting.UntilAsync(() => _log.Count == 1);
        await second.StartAsync(Token);
        await Awaiting.UntilAsync(() => cluster.State.FindLock("job")!.Waiting.Count == 1);

        await first.StopAsync(Token);
        await Awaiting.UntilAsync(() => _log.Count == 3);
        await second.StopAsync(Token);
        Assert.Equal(["either begins", "either ends", "either begins", "either ends"], _log);

        LeaderService<Job> Create() => new(
            new MemoryUser(cluster).Locks, services.GetRequiredService<IServiceScopeFactory>(),
            NullLoggerFactory.Instance, new TestClock(), "job", options: null);
    }

    [Fact]
    public void Lock_can_be_injected_into_the_service_only()
    {
        using var host = Build("first");
        using var scope = host.Services.CreateScope();
        var error = Assert.Throws<InvalidOperationException>(scope.ServiceProvider.GetRequiredService<GossipLock>);
        Assert.Contains("GossipLocks", error.Message, StringComparison.Ordinal);
    }

    private IHost Build(string name, string? seed = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([new("Gossip:BindAddress", "127.0.0.1:0"), new("Gossip:Profile", "Local"), new("Gossip:Seeds", seed)]);
        builder.Services.AddSingleton(new Journal(name, _log));
        builder.Services.AddGossipLeaderService<Job>("job"); // registered before the node, so the host would stop the node first
        builder.AddGossip();
        builder.Logging.AddProvider(new Complaints(_log));
        return builder.Build();
    }

    /// <summary>Notes what anything in the host logs as an error.</summary>
    private sealed class Complaints(ConcurrentQueue<string> log) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                log.Enqueue($"{formatter(state, exception)} {exception}");
            }
        }

        public void Dispose()
        {
            // There is nothing to release.
        }
    }

    private sealed record Journal(string Name, ConcurrentQueue<string> Log);

    private sealed class TimingOut(GossipLock leadership, Journal journal) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            journal.Log.Enqueue($"begins with token {leadership.Token}");
            throw new TaskCanceledException("the request timed out");
        }
    }

    private sealed class Job(GossipLock leadership, Journal journal) : BackgroundService
    {
        private readonly TaskCompletionSource _stop = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override Task StopAsync(CancellationToken cancellationToken)
        {
            _stop.TrySetResult();
            return base.StopAsync(cancellationToken);
        }

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            journal.Log.Enqueue($"{journal.Name} begins");
            await _stop.Task; // some services ignore the token, and end only in StopAsync
            Assert.True(leadership.IsHeld);
            journal.Log.Enqueue($"{journal.Name} ends");
        }
    }
}
