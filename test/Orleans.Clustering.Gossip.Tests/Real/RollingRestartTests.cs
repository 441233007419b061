using System.Collections.Concurrent;
using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Restarts all silos one after the other, as an update does. This is normal operation.</summary>
[Real]
public sealed class RollingRestartTests
{
    private const string SeedAbsent = "normal while its node restarts";

    [Fact]
    public async Task Rolling_restart_logs_no_warning()
    {
        using var log = new Log();
        var known = -1; // absences of seeds in the log before a restart
        await using var cluster = await SiloCluster.StartAsync(3, silo => silo
            // so that checks meet each moment of a stop
            .Configure<ClusterMembershipOptions>(static options => options.LocalHealthDegradationMonitoringPeriod = TimeSpan.FromMilliseconds(20))
            .Services.AddSingleton<ILoggerProvider>(log).AddSingleton<IHostedService>(new Pause(() => log.AddsAsync(SeedAbsent, known))));
        await cluster.AwaitActiveAsync(3);
        var start = log.Lines.Count();
        for (var i = 0; i < 3; i++)
        {
            known = log.Count(SeedAbsent);
            await cluster.Test.RestartSiloAsync(cluster.Test.Silos[0]);
            await cluster.AwaitActiveAsync(3);
        }

        // A node that missed a leave would suspect that member before this wait ends.
        await Awaiting.UntilAsync(() => cluster.Test.Silos.All(silo => cluster.Service<GossipNode>(silo).View.Present.Count() == 3));

        // Orleans itself warns of each restart, of the test's machine, and of requests to silos that stop.
        // The very first silo names the seeds that are still absent.
        var warnings = log.Lines.Where((line, number) => line.Level >= LogLevel.Warning && line.Text.Contains("Gossip", StringComparison.Ordinal)
            && !line.Text.StartsWith("Orleans.Runtime.Scheduler.", StringComparison.Ordinal) // it names slow work, such as Orleans' own GossipToRemoteSilos
            && !(number < start && line.Text.Contains("Could not join through", StringComparison.Ordinal))).ToList();
        Assert.True(warnings.Count == 0, string.Join('\n', warnings));
    }

    /// <summary>Delays the start of a silo.</summary>
    private sealed class Pause(Func<Task> end) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => end();

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Log : ILoggerProvider
    {
        private readonly ConcurrentQueue<(LogLevel Level, string Text)> _lines = [];

        public IEnumerable<(LogLevel Level, string Text)> Lines => _lines;

        public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

        public int Count(string text) => _lines.Count(line => line.Text.Contains(text, StringComparison.Ordinal));

        public async Task AddsAsync(string text, int known)
        {
            await Awaiting.UntilAsync(() => Count(text) > known);
        }

        public void Dispose()
        {
        }

        private sealed class Logger(Log log, string category) : ILogger
        {
            public IDisposable? BeginScope<TState>(TState state)
                where TState : notnull => null;

            public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

            public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
            {
                if (IsEnabled(logLevel))
                {
                    log._lines.Enqueue((logLevel, $"{category}[{eventId.Id}]: {formatter(state, exception)} {exception?.Message}"));
                }
            }
        }
    }
}
