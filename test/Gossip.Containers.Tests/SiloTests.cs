using DotNet.Testcontainers.Builders;
using Gossip.Containers.Tests.Clusters;
using Gossip.Containers.Tests.Images;
using Gossip.Tests;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>Each test starts three Orleans silos in containers. The first and the third have the tag "even", and the second has "odd".</summary>
/// <remarks>The cluster has settled when each running silo lists exactly the running silos as active. No call is retried.</remarks>
[Real]
public sealed class SiloTests(NodeImage image) : ContainerTest(image)
{
    [Fact]
    [Full]
    public async Task Silos_discover_each_other_with_their_tags_and_metadata()
    {
        var cluster = await StartSilosAsync();

        // Bound: once the cluster has settled, the first look at each silo shows all three. A name is an entry of the metadata.
        foreach (var silo in cluster.Nodes)
        {
            var report = await silo.TryReportAsync(Token);
            Assert.NotNull(report);
            var members = report.Members.Select(static member => $"{member.Name}: {string.Join(' ', member.Tags)}");
            Assert.Equal(["node-0: even", "node-1: odd", "node-2: even"], members.Order(StringComparer.Ordinal));
        }
    }

    [Fact]
    [Full]
    public async Task Message_by_tag_reaches_each_tagged_silo_once()
    {
        var cluster = await StartSilosAsync();

        // Bound: no target fails, and no other silo receives the message.
        foreach (var sender in cluster.Nodes)
        {
            Assert.Equal(0, await cluster.AssertReachesAsync(sender, "even", cluster.Nodes[0], cluster.Nodes[2]));
            Assert.Equal(0, await cluster.AssertReachesAsync(sender, "odd", cluster.Nodes[1]));
        }
    }

    [Fact]
    public async Task Grains_stay_available_during_a_rolling_restart()
    {
        var cluster = await StartSilosAsync();
        await cluster.AssertAllCallsSucceedAsync();

        List<GrainCalls> restarts = [];
        foreach (var silo in cluster.Nodes)
        {
            restarts.Add(await GrainCalls.DuringAsync([.. cluster.Nodes.Except([silo])], async () =>
            {
                await silo.StopAsync(Token);
                await silo.StartAsync(Token);
                await cluster.SettleAsync();
            }));
            await cluster.AssertAllCallsSucceedAsync();
        }

        // Bound: no call fails once the cluster has settled. During the restarts, under 2 % do, because Orleans rejects calls to a stopping silo.
        var failed = restarts.Sum(static calls => calls.Failed);
        var all = failed + restarts.Sum(static calls => calls.Answered);
        Assert.True(failed < 0.02 * all, $"{failed} of {all} calls failed.");
    }

    [Fact]
    public async Task Killed_silo_is_declared_dead_and_its_grains_answer_again()
    {
        var cluster = await StartSilosAsync();
        await cluster.AssertAllCallsSucceedAsync();

        await cluster.Nodes[0].KillAsync(Token);

        // Bound: a message that is sent at once still reaches the other tagged silo. No call fails once the cluster has settled.
        await cluster.AssertReachesAsync(cluster.Nodes[1], "even", cluster.Nodes[2]);
        await cluster.SettleAsync();
        await cluster.AssertAllCallsSucceedAsync();

        // Gossip has detected the crash before Orleans' own probes.
        var logs = await Task.WhenAll(cluster.Running.Select(static silo => silo.ReadLogAsync(Token)));
        Assert.Contains(logs, static log => log.Contains("Its process has ended.", StringComparison.Ordinal));

        await cluster.Nodes[0].StartAsync(Token);
        await cluster.SettleAsync();
        await cluster.AssertAllCallsSucceedAsync();
    }

    [Fact]
    public async Task Majority_survives_a_partition_and_the_isolated_silo_exits()
    {
        var obstacle = await PacketFilter.FindObstacleAsync();
        Skipping.Unless(obstacle is null, $"Packets cannot be dropped here: {obstacle}");
        var cluster = await StartSilosAsync();
        await cluster.AssertAllCallsSucceedAsync();
        NodeContainer[] majority = [cluster.Nodes[0], cluster.Nodes[1]];
        var isolated = cluster.Nodes[2];

        await PacketFilter.CutAsync([isolated], majority);

        // Bound: each side reaches its own tagged silo. No call of the majority fails once it has settled.
        await Task.WhenAll(cluster.AssertReachesAsync(majority[1], "even", majority[0]), cluster.AssertReachesAsync(isolated, "even", isolated));
        await SiloChecks.SettleAsync(majority);
        await SiloChecks.AssertGrainsAnswerAsync(majority);
        await cluster.AssertReachesAsync(majority[1], "even", majority[0]);

        await PacketFilter.HealAsync(cluster.Nodes);
        await isolated.AwaitExitAsync(Token);
        await isolated.StartAsync(Token);
        await cluster.SettleAsync();
        await cluster.AssertAllCallsSucceedAsync();
    }

    [Fact]
    [Full]
    public async Task Reminders_survive_a_restart_of_all_containers()
    {
        var cluster = await StartSilosAsync(static container => container
            .WithEnvironment("Reminders", "true")
            .WithEnvironment("Gossip__Table__DataDirectory", "/tmp/gossip")); // a stopped container keeps its files
        string[] alarms = [.. Enumerable.Range(1, 10).Select(static number => $"alarm-{number}")];
        await Task.WhenAll(alarms.Select(alarm => cluster.Nodes[0].RemindAsync(alarm, Token)));

        await Task.WhenAll(cluster.Nodes.Select(static silo => silo.StopAsync(Token)));
        await Task.WhenAll(cluster.Nodes.Select(static silo => silo.StartAsync(Token)));
        await cluster.SettleAsync();

        // Bound: no reminder is lost. Each fires in a new process, although no call has activated its grain.
        await Awaiting.UntilAsync(async () => (await cluster.ReadReceivedAsync()).IsSupersetOf(alarms), ContainerCluster.Patience);
    }

    private async Task<ContainerCluster> StartSilosAsync(Func<ContainerBuilder, ContainerBuilder>? configure = null)
    {
        var cluster = await StartAsync(3, container => (configure?.Invoke(container) ?? container)
            .WithEnvironment("Silo", "true")
            .WithEnvironment("Gossip__ClusterName", "containers")
            .WithEnvironment("Orleans__ClusterId", "containers")
            .WithEnvironment("Orleans__ServiceId", "containers"));
        await cluster.SettleAsync();

        // The cluster tolerates a failure only when all three silos are voters.
        await ContainerCluster.AwaitAsync(cluster.Nodes, static report => report.Table is { Acceptors: 3, HasSeat: true, Diagnosis: "" });
        return cluster;
    }
}
