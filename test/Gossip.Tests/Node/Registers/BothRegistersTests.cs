using Gossip.Hosting;
using Gossip.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>The status, the health check and the recovery cover the table and the lock store, in virtual time.</summary>
public sealed class BothRegistersTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task RecoverAsync_recovers_exactly_the_registers_that_are_down(bool tableWorks, bool storeWorks)
    {
        await using var cluster = await LoseMajorityAsync();
        var (survivor, observer) = (cluster["a"], cluster["observer"]);
        if (tableWorks || storeWorks)
        {
            await cluster.RunAsync((tableWorks ? survivor.TableRecovery : survivor.CoordinationRecovery).RecoverAsync(Token), Token);
        }

        // The observer neither votes nor has used the store.
        var before = await UntilAsync(cluster, observer, status => status.HasQuorum == tableWorks && status.Coordination?.HasQuorum == storeWorks);
        var health = await cluster.RunAsync(new GossipHealthCheck(observer).CheckHealthAsync(new HealthCheckContext(), Token), Token);
        Assert.False(before.IsAvailable);
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.Equal((!tableWorks, !storeWorks), (Says("The table has no quorum"), Says("The lock store has no quorum")));
        Assert.True(Says("`gossip table recover`"), health.Description);

        var result = await cluster.RunAsync(survivor.RecoverAsync(Token), Token);

        var after = await UntilAsync(cluster, observer, static status => status.IsAvailable);
        Assert.Equal((tableWorks, storeWorks), (result.Table is null, result.Coordination is null));
        Assert.Equal(result.Table?.Successor ?? before.Incarnation, after.Incarnation);
        Assert.Equal(result.Coordination?.Successor ?? before.Coordination!.Incarnation, after.Coordination!.Incarnation);
        Assert.Null(observer.Coordination.Host);
        Assert.Equal("blue", await cluster.RunAsync(observer.Store.GetAsync<string>("color", Token), Token));
        Assert.Equal(new RecoveryResult(null, null), await cluster.RunAsync(survivor.RecoverAsync(Token), Token));

        bool Says(string text) => health.Description!.Contains(text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Errors_of_both_registers_name_the_command()
    {
        await using var cluster = await LoseMajorityAsync();
        var node = cluster["a"];

        Exception[] errors =
        [
            await Assert.ThrowsAsync<TableUnavailableException>(() => cluster.RunAsync(node.Table.ReadAllAsync(Token), Token)),
            await Assert.ThrowsAsync<CoordinationUnavailableException>(() => cluster.RunAsync(node.Store.SetAsync("color", "red", Token), Token)),
            await Assert.ThrowsAsync<CoordinationUnavailableException>(() => cluster.RunAsync(node.Locks.TryAcquireAsync("job", TimeSpan.Zero, Token), Token)),
        ];

        Assert.All(errors, static error => Assert.Contains("`gossip table recover`", error.Message, StringComparison.Ordinal));
        await Assert.ThrowsAsync<TableRecoveryException>(() => cluster.RunAsync(cluster["observer"].RecoverAsync(Token), Token));
    }

    private static async Task<GossipTestCluster> LoseMajorityAsync()
    {
        var cluster = await GossipTestCluster.StartAsync("a", "b", "c");
        await cluster.AddAsync("observer", static options => options.Table!.Votes = false, Token);
        await cluster.RunAsync(cluster["a"].Store.SetAsync("color", "blue", Token), Token);
        await UntilAsync(cluster, cluster["observer"], static status => status is { IsAvailable: true, Voters.Length: 3, Coordination.Voters.Length: 3 });
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2), Token); // until all voters have the write
        cluster.Cut(["b", "c"]);
        await UntilAsync(cluster, cluster["a"], static status => status is { HasQuorum: false, Coordination.HasQuorum: false });
        return cluster;
    }

    private static Task<TableStatus> UntilAsync(GossipTestCluster cluster, GossipNode node, Func<TableStatus, bool> condition)
    {
        return cluster.RunAsync(PollAsync(), Token);

        async Task<TableStatus> PollAsync()
        {
            var status = await node.GetTableStatusAsync(Token);
            while (!condition(status))
            {
                await Task.Delay(TimeSpan.FromMilliseconds(250), cluster.Time, Token);
                status = await node.GetTableStatusAsync(Token);
            }

            return status;
        }
    }
}
