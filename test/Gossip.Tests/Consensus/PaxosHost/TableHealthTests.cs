using Gossip.Hosting;
using Gossip.Tests.Coordination;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Node.Registers;

[Virtual]
public sealed class TableHealthTests
{
    private const int Founders = 3;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Single_node_bootstraps_its_table_and_is_the_coordinator()
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync(options => options.Table = new TableOptions());
        Assert.True(await node.Table.InsertRowAsync("row", new byte[1], (await node.Table.ReadAllAsync(Token)).Version, cancellationToken: Token));

        var status = await node.GetTableStatusAsync(Token);
        Assert.True(
            status is { IsFounded: true, HasQuorum: true, IsVoter: true, IsCoordinator: true, Epoch: 1, KnownVersion: 1, Diagnosis: "" },
            status.ToString());
        var acceptor = Assert.Single(status.Voters);
        Assert.Equal(
            (node.Id, node.View.Local.Address, false, TableVoterState.Serving), (acceptor.Node, acceptor.Address, acceptor.IsDurable, acceptor.State));
        var data = (await CheckAsync(node)).Data;
        Assert.All(["tableVoters", "tableVotersServing"], key => Assert.Equal(1, data[key]));
    }

    [Fact]
    public async Task Node_without_a_known_table_is_unhealthy_and_says_why()
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync(options => options.Table = new TableOptions { Founding = TableFounding.Never });

        var status = await node.GetTableStatusAsync(Token);
        Assert.True(status is { IsFounded: false, HasQuorum: false, IsVoter: false, IsCoordinator: false, Epoch: 0, KnownVersion: null }, status.ToString());
        Assert.Empty(status.Voters);
        Assert.Contains("This node has not found the table yet", status.Diagnosis, StringComparison.Ordinal);
        var health = await CheckAsync(node);
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.Contains(status.Diagnosis, health.Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Health_follows_the_number_of_live_voters()
    {
        await using var cluster = new LocalCluster();
        for (var i = 0; i < Founders; i++)
        {
            var founding = i == 0 ? TableFounding.Single : TableFounding.Never;
            await cluster.AddAsync(options => options.Table = new TableOptions { Founding = founding });
        }

        // An observer sees it as all others do.
        var observer = await cluster.AddAsync(options => options.Table = new TableOptions { Votes = false });
        await Awaiting.UntilAsync(async () => (await observer.GetTableStatusAsync(Token)) is { Diagnosis: "", Voters.Length: Founders });
        await Awaiting.UntilAsync(async () => (await CheckAsync(observer)).Status == HealthStatus.Healthy);
        Assert.False((await observer.GetTableStatusAsync(Token)).IsVoter);

        GossipNode[] keepers = [.. cluster.Nodes.Where(node => node != observer)];
        await cluster.KillAsync(keepers[^1]);
        await Awaiting.UntilAsync(async () => (await observer.GetTableStatusAsync(Token)).Voters.All(
            voter => voter.State == (voter.Node == keepers[^1].Id ? TableVoterState.Missing : TableVoterState.Serving)));
        await Awaiting.UntilAsync(async () => (await CheckAsync(observer)).Status == HealthStatus.Degraded);
        var status = await observer.GetTableStatusAsync(Token);
        Assert.True(status.HasQuorum, status.ToString());
        var missing = Assert.Single(status.Voters, acceptor => acceptor.State == TableVoterState.Missing);
        Assert.Equal(keepers[^1].Id, missing.Node);
        Assert.Contains($"{missing.Address} is dead or unreachable", status.Diagnosis, StringComparison.Ordinal);

        await cluster.KillAsync(keepers[^2]);
        await Awaiting.UntilAsync(async () => (await CheckAsync(observer)).Status == HealthStatus.Unhealthy);
        Assert.False((await observer.GetTableStatusAsync(Token)).HasQuorum);
    }

    /// <summary>Both registers lose their majority. An operator then recovers one after the other.</summary>
    [Fact]
    public async Task Health_covers_the_lock_store()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        await CoordinationNodes.SetAsync(nodes[0], "color", "blue");
        var survivor = nodes[0];
        await Awaiting.UntilAsync(
            async () => (await survivor.GetCoordinationStatusAsync(Token)) is { Diagnosis: "", Voters.Length: CoordinationNodes.Voters });
        await Awaiting.UntilAsync(async () => (await CheckAsync(survivor)).Status == HealthStatus.Healthy);
        foreach (var node in nodes.Nodes.Skip(1).ToArray())
        {
            await nodes.KillAsync(node);
        }

        await Awaiting.UntilAsync(
            async () => !(await survivor.GetTableStatusAsync(Token)).HasQuorum && !(await survivor.GetCoordinationStatusAsync(Token))!.HasQuorum);
        await survivor.TableRecovery.RecoverAsync(Token);
        var health = await CheckAsync(survivor);
        Assert.True(await survivor.GetTableStatusAsync(Token) is { HasQuorum: true, Coordination: { HasQuorum: false, Diagnosis.Length: > 0 } });
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.Contains("The store has no quorum", health.Description, StringComparison.Ordinal);

        await survivor.CoordinationRecovery.RecoverAsync(Token);
        Assert.NotEqual(HealthStatus.Unhealthy, (await CheckAsync(survivor)).Status);
    }

    [Fact]
    public async Task Status_without_a_table_names_the_option_to_set()
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync();
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => node.GetTableStatusAsync(Token));
        Assert.Contains("GossipOptions.Table", error.Message, StringComparison.Ordinal);
    }

    private static Task<HealthCheckResult> CheckAsync(GossipNode node) => new GossipHealthCheck(node).CheckHealthAsync(new HealthCheckContext(), Token);
}
