using System.Collections.Concurrent;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Gossip.WebFarm.Tests;

/// <summary>A host with all parts ends while they are at work.</summary>
[Real]
public sealed class HostEndTests
{
    public enum Ending
    {
        Stop,
        Dispose,
        NodeFirst,
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Ending.Stop)]
    [InlineData(Ending.Dispose)]
    [InlineData(Ending.NodeFirst)]
    public async Task No_part_logs_an_error(Ending ending)
    {
        using var errors = new Errors();
        using var working = new CountdownEvent(2);
        await using var cluster = new LocalCluster();
        var app = await cluster.AddWebAsync(builder =>
        {
            builder.Logging.AddProvider(errors);
            builder.Services.AddSingleton(working).AddGossipCache().AddGossipServiceDiscovery(static options => options.DrainTime = TimeSpan.Zero);
            builder.Services.AddGossipSchedule<Work>("* * * * * *", new() { Name = "work" }).AddGossipLeaderService<Work>("work");
            builder.Services.AddDataProtection().PersistKeysToGossip().AcceptLoss();
            builder.Services.AddFusionCache().WithGossipBackplane();
            builder.Services.AddSignalR().AddGossip();
        });
        var services = app.Services.GetServices<IHostedService>().OfType<BackgroundService>().ToList();
        await Awaiting.UntilAsync(() => working.IsSet);

        await (ending switch
        {
            Ending.Stop => app.StopAsync(Token),
            Ending.Dispose => app.DisposeAsync().AsTask(),
            _ => app.Node().StopAsync(Token),
        });
        await Awaiting.UntilAsync(() => services.TrueForAll(static service => service.ExecuteTask!.IsCompleted));

        // The host logs any other end, but possibly after this test has looked.
        Assert.Empty(services.Where(static service => !service.ExecuteTask!.IsCompletedSuccessfully).Select(static service => service.GetType().Name));
        Assert.True(errors.Lines.IsEmpty, string.Join('\n', errors.Lines));
    }

    private sealed class Work(CountdownEvent working) : BackgroundService, IScheduledJob
    {
        public Task RunAsync(Occurrence occurrence, CancellationToken cancellationToken) => ExecuteAsync(cancellationToken);

        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            working.Signal();
            return Task.Delay(Timeout.Infinite, stoppingToken);
        }
    }

    private sealed class Errors : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                Lines.Enqueue($"{formatter(state, exception)} {exception}");
            }
        }

        public void Dispose()
        {
        }
    }
}
