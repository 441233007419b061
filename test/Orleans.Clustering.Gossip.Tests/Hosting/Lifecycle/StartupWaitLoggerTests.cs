using System.Net;
using Gossip;
using Gossip.Tests;
using Gossip.Tests.Messaging;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class StartupWaitLoggerTests
{
    [Fact]
    public async Task Wait_warns_after_ten_seconds_and_then_each_minute_until_it_ends()
    {
        var clock = new TestClock();
        using var log = new Warnings();
        using (new StartupWaitLogger(log, "the store", static () => "Start it.", clock))
        {
            Assert.True(clock.HasTimerIn(TimeSpan.FromSeconds(10)));
            clock.Advance(TimeSpan.FromSeconds(10));
            await Awaiting.UntilAsync(() => log.Lines.Count == 1);
            Assert.True(clock.HasTimerIn(TimeSpan.FromMinutes(1)));
            clock.Advance(TimeSpan.FromMinutes(1));
            await Awaiting.UntilAsync(() => log.Lines.Count == 2);
        }

        Assert.False(clock.HasTimerIn(TimeSpan.FromMinutes(1)));
        Assert.Equal("This silo has been waiting 10 s for the store. Start it.", log.Lines.First());
        Assert.Equal("This silo has been waiting 70 s for the store. The cause is the same as in the previous warning.", log.Lines.Last());
    }

    /// <summary>The reminders wait for the store while Orleans waits for the table, and both fail.</summary>
    [Fact]
    [Long]
    public async Task Failed_startup_has_its_advice_in_one_warning_and_once_in_its_exception()
    {
        const string Advice = "gossip table init";
        var disk = Directory.CreateTempSubdirectory("gossip-waits-");
        var ports = FreePorts.Find(2);
        using var log = new Warnings("Gossip");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(log);
        builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
            .UseGossipReminders()
            .UseGossipClustering((GossipClusteringOptions options) =>
            {
                options.BindAddress = LocalCluster.NewAddress();
                options.Seeds.Add(options.BindAddress);
                options.InitializationTimeout = TimeSpan.FromSeconds(20);
                options.Table!.OperationTimeout = TimeSpan.FromSeconds(1);
                options.Table.Founding = TableFounding.Never;
                options.Table.DataDirectory = disk.FullName;
            }));

        GossipClusteringException error;
        using (var host = builder.Build())
        {
            error = await Assert.ThrowsAsync<GossipClusteringException>(() => host.StartAsync(TestContext.Current.CancellationToken));
        }

        disk.Delete(recursive: true);
        Assert.Contains(Advice, Assert.Single(log.Lines, static line => line.Contains("has been waiting", StringComparison.Ordinal)), StringComparison.Ordinal);
        Assert.Contains(Advice, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(Advice, Assert.IsAssignableFrom<GossipException>(error.InnerException).Message, StringComparison.Ordinal);
    }
}
