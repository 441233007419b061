using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests grain calls while silos start, stop, restart and die. This includes the cases that Orleans runs with each of its providers.</summary>
[Real]
public sealed class LivenessTests
{
    private const int Grains = 20;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Started_silo_becomes_active_and_stopped_silo_becomes_dead()
    {
        await using var cluster = await SiloCluster.StartAsync(2);
        var third = await cluster.Test.StartAdditionalSiloAsync();
        await cluster.AwaitActiveAsync(3);
        var management = cluster.Client.GetGrain<IManagementGrain>(0);
        Assert.Equal(3, (await management.GetHosts(onlyActive: false, Token)).Count(static host => host.Value == SiloStatus.Active));

        await cluster.Test.StopSiloAsync(third, Token);
        await cluster.AwaitActiveAsync(2);

        var hosts = await management.GetHosts(onlyActive: false, Token);
        Assert.Equal(3, hosts.Count);
        Assert.Equal(SiloStatus.Dead, hosts[third.SiloAddress]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Grains_answer_after_a_silo_restarts_at_its_address(int index)
    {
        await using var cluster = await SiloCluster.StartAsync(3);
        await cluster.CallAsync(0, Grains);
        var old = cluster.Test.Silos[index];

        var again = await cluster.Test.RestartSiloAsync(old);
        Assert.NotNull(again);
        Assert.Equal(old.SiloAddress.Endpoint, again.SiloAddress.Endpoint);
        await cluster.AwaitActiveAsync(3);

        await cluster.CallAsync(0, Grains * 2);
        Assert.All(cluster.Test.Silos, silo => Assert.Equal(SiloStatus.Dead, cluster.View(silo)[old.SiloAddress]));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Grains_answer_after_a_silo_is_killed(int index)
    {
        await using var cluster = await SiloCluster.StartAsync(3);
        await cluster.CallAsync(0, Grains);
        var victim = cluster.Test.Silos[index];

        await cluster.Test.KillSiloAsync(victim, Token);
        await cluster.AwaitActiveAsync(2);

        await cluster.CallAsync(0, Grains * 2);
    }

    /// <summary>This happens after a pause: Orleans notifies the other silos of a death, but not the dead one.</summary>
    [Fact]
    public async Task Silo_declared_dead_in_the_table_stops_at_once()
    {
        var stopped = new TaskCompletionSource<SiloAddress>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var cluster = await SiloCluster.StartAsync(3, silo => silo
            .Configure<ClusterMembershipOptions>(static options => options.TableRefreshTimeout = TimeSpan.FromHours(1))
            .Services.AddSingleton<IFatalErrorHandler>(
                services => new FatalErrors(() => stopped.TrySetResult(services.GetRequiredService<ILocalSiloDetails>().SiloAddress))));
        await cluster.AwaitActiveAsync(3);
        var victim = cluster.Test.Silos[2].SiloAddress;

        Assert.True(await cluster.Service<IClusterMembershipService>(cluster.Test.Silos[0]).TryKill(victim));

        Assert.Equal(victim, await stopped.Task.WaitAsync(TimeSpan.FromSeconds(30), Token));
        await cluster.Test.KillSiloAsync(cluster.Test.Silos[2], Token); // Orleans' own handler would have ended the process
    }

    [Fact]
    public async Task Last_running_silo_can_stop()
    {
        await using var alone = await SiloCluster.StartAsync(1, configure: static options =>
        {
            options.Seeds.Clear();
            options.Table!.Founding = TableFounding.Single;
        });
        await alone.Test.StopSiloAsync(alone.Test.Silos[0], Token);

        await using var cluster = await SiloCluster.StartAsync(3);
        foreach (var silo in cluster.Test.Silos)
        {
            await cluster.Test.StopSiloAsync(silo, Token);
        }

        Assert.Empty(cluster.Test.Silos);
    }

    /// <summary>Orleans would try for more than a minute to write to the table that the silo stops.</summary>
    [Fact]
    public async Task Last_silo_stops_in_seconds_when_the_table_lost_its_majority()
    {
        await using var cluster = await SiloCluster.StartAsync(3);
        await cluster.AwaitActiveAsync(3);
        await Awaiting.UntilAsync(async () => (await cluster.Service<GossipNode>(cluster.Test.Silos[0]).GetTableStatusAsync(Token)).IsVoter);

        await Task.WhenAll(cluster.Test.Silos.Skip(1).ToList().Select(silo => cluster.Test.KillSiloAsync(silo, Token)));
        await cluster.Test.StopSiloAsync(cluster.Test.Silos[0], Token).WaitAsync(TimeSpan.FromSeconds(30), Token);
    }

    [Fact]
    public async Task All_silos_can_stop_together_and_start_again()
    {
        await using var cluster = await SiloCluster.StartAsync(3);
        await cluster.CallAsync(0, Grains);
        await cluster.Test.StopAllSilosAsync(Token);
        Assert.Empty(cluster.Test.Silos);

        await cluster.Test.StartAdditionalSilosAsync(3, startAdditionalSiloOnNewPort: false, Token);
        await cluster.AwaitActiveAsync(3);
    }

    [Fact]
    public async Task Ten_silos_start_at_once()
    {
        await using var cluster = await SiloCluster.StartAsync(10);
        await cluster.AwaitActiveAsync(10);
        await cluster.CallAsync(0, Grains);
    }

    /// <summary>Its silos communicate in memory by default, so their silo ports refuse connections while they run.</summary>
    [Fact]
    public async Task Running_silo_of_a_test_cluster_does_not_count_as_ended()
    {
        await using var cluster = await SiloCluster.StartAsync(1, configure: static options =>
        {
            options.Seeds.Clear();
            options.Table!.Founding = TableFounding.Single;
        });
        var silo = cluster.Test.Silos[0];

        Assert.Equal(PortProbeResult.Refusing, await SiloPortCheck.CheckAsync([silo.SiloAddress.Endpoint], DeathRule.ConnectTimeout, Token));
        Assert.Equal(
            PortProbeResult.Mixed,
            await SiloPortCheck.CheckAsync(
                SiloPortCheck.EndpointsOf(silo.SiloAddress, cluster.Service<GossipNode>(silo).View.Local),
                DeathRule.ConnectTimeout,
                Token));
    }

    /// <summary>Orleans ends the process by default.</summary>
    private sealed class FatalErrors(Action happened) : IFatalErrorHandler
    {
        public bool IsUnexpected(Exception exception) => false;

        public void OnFatalException(object? sender, string? context, Exception? exception) => happened();
    }
}
