using System.Collections.Concurrent;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests a silo that has lost its table and then meets a cluster with another one.</summary>
[Real]
public sealed class TableSupersessionTests
{
    private static readonly string ClusterId = $"superseded-{Guid.NewGuid()}";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Superseded_silo_stops_its_host_with_one_critical_message()
    {
        await using var keeper = await KeeperAsync();
        var own = Entries.New(SiloStatus.Active);
        using var host = new StandInHost();
        var log = new CriticalLog();
        var seed = keeper.Address;
        await using var silo = ProviderHandle.Silo(
            ClusterId,
            options =>
            {
                options.BindAddress = "127.0.0.1:0";
                options.Profile = GossipProfile.Local;
                options.Seeds.Add(seed);
                options.Table!.Votes = false;
            },
            services: services =>
            {
                host.AddTo(services, own.SiloAddress);
                services.AddSingleton<ILoggerProvider>(log);
            });
        await silo.Table.InitializeMembershipTable(true);
        Assert.True(await silo.Table.InsertRow(own, (await silo.Table.ReadAll()).Version.Next()));
        var read = await silo.Table.ReadAll();

        await keeper.Node.StopAsync(new CancellationToken(canceled: true));
        silo.ExpectTimeouts();
        await Assert.ThrowsAsync<TableUnavailableException>(silo.Table.ReadAll);
        Assert.False(host.ApplicationStopping.IsCancellationRequested); // a majority may return

        await using var stranger = await KeeperAsync();
        await silo.Node.JoinAsync([stranger.Address], Token);
        while (await Record.ExceptionAsync(silo.Table.ReadAll) is TableUnavailableException)
        {
            Assert.False(Token.IsCancellationRequested, "it was not superseded in time"); // gossip continues meanwhile
        }

        await host.WhenStopping.WaitAsync(Token);
        var message = Assert.Single(log.Messages);
        Assert.Contains("Stop this node, remove its data directory, and start it again.", message, StringComparison.Ordinal);

        // Other silos can be reached, but its last write fails.
        Assert.Equal(read.Members[0].Item2, Assert.Single((await silo.Table.ReadAll()).Members).Item2);
        own.Status = SiloStatus.Dead;
        Assert.True(await silo.Table.UpdateRow(own, read.Members[0].Item2, read.Version.Next()));
        Assert.Empty((await stranger.Table.ReadAll()).Members);
    }

    [Fact]
    public async Task Silo_whose_table_has_given_way_makes_no_further_call_and_exits_with_an_error()
    {
        using var host = new StandInHost();
        var supersession = new TableSupersession(host, new CriticalLog());
        var gaveWay = new TaskCompletionSource();
        supersession.Watch(gaveWay.Task);
        var calls = await supersession.StopHostIfSupersededAsync(static () => Task.FromResult(1));

        gaveWay.SetResult();

        await host.WhenStopping.WaitAsync(Token);
        await Assert.ThrowsAsync<TableSupersededException>(() => supersession.StopHostIfSupersededAsync(() => Task.FromResult(++calls)));
        Assert.Equal((1, 1), (calls, Environment.ExitCode));
    }

    private static async Task<ProviderHandle> KeeperAsync()
    {
        var keeper = ProviderHandle.Silo(ClusterId, static options =>
        {
            options.BindAddress = "127.0.0.1:0";
            options.Profile = GossipProfile.Local;
            options.Table!.Founding = TableFounding.Single;
        });
        await keeper.Table.InitializeMembershipTable(true);
        return keeper;
    }

    private sealed class CriticalLog : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Messages { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Critical;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                Messages.Enqueue(formatter(state, exception));
            }
        }

        public void Dispose()
        {
        }
    }
}
