using Gossip.Coordination;
using Gossip.Hosting;
using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>The voters of both registers on whole nodes, in virtual time.</summary>
[Virtual]
public sealed class NodeVotersTests
{
    /// <summary>Longer than any wait for a voter.</summary>
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(90);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Cut_off_voter_keeps_both_seats_and_the_node_is_degraded_until_it_returns()
    {
        await using var cluster = await StartAsync("a", "b", "c");

        cluster.Cut("c");
        await cluster.AdvanceAsync(Outage, Token);

        await AwaitVotersAsync(cluster, "a", "a", "b", "c");
        var health = await CheckAsync(cluster["a"]);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.DoesNotContain("gossip table remove", health.Description, StringComparison.Ordinal); // a rolling update can take this long

        await cluster.AdvanceAsync(TimeSpan.FromMinutes(4), Token);
        health = await CheckAsync(cluster["a"]);
        Assert.Contains(nameof(GossipNode.RemoveVoterAsync), health.Description, StringComparison.Ordinal);
        Assert.Contains("That leaves one voter", health.Description, StringComparison.Ordinal);
        Assert.Contains(
            "gossip table remove",
            await cluster.RunAsync(cluster["b"].GetHealthProblemsAsync(cluster.IdOf("a"), Token), Token),
            StringComparison.Ordinal);

        cluster.Heal();
        await cluster.AdvanceAsync(Outage, Token);
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(cluster["a"])).Status);
        await cluster.KillAsync("a");
        await WriteAsync(cluster, "c");
    }

    [Fact]
    public async Task Failed_voter_is_replaced_by_the_same_node_in_both_registers()
    {
        await using var cluster = await StartAsync("a", "b", "c");
        await cluster.AddAsync("d", cancellationToken: Token);
        await cluster.AddAsync("e", cancellationToken: Token);

        cluster.Cut("c");
        await cluster.AdvanceAsync(Outage, Token);

        await AwaitVotersAsync(cluster, "a", "a", "b", new[] { "d", "e" }.MinBy(cluster.IdOf)!);
    }

    [Fact]
    public async Task Processes_without_data_directories_may_be_killed_one_after_the_other()
    {
        await using var cluster = await StartAsync("a", "b", "c");
        var (last, other) = cluster.IdOf("a") < cluster.IdOf("b") ? ("a", "b") : ("b", "a");

        await cluster.KillAsync("c");
        await AwaitVotersAsync(cluster, last, last);
        await cluster.KillAsync(other);

        await WriteAsync(cluster, last);
    }

    [Fact]
    public async Task Client_removes_a_failed_voter_from_both_registers()
    {
        await using var cluster = await StartAsync("a", "b", "c");
        var client = await cluster.AddAsync("client", static options => options.Client = true, Token);
        cluster.Cut("c");
        await cluster.UntilAsync(() => client.View.Find(cluster.IdOf("c"))?.State == MemberState.Dead, cancellationToken: Token);

        Assert.True(await cluster.RunAsync(client.RemoveVoterAsync(cluster.IdOf("c"), Token), Token));

        var status = await client.GetTableStatusAsync(Token);
        Assert.Equal(Assert.Single(status.Voters).Node, Assert.Single(status.Coordination!.Voters).Node);
        Assert.False(await cluster.RunAsync(client.RemoveVoterAsync(cluster.IdOf("c"), Token), Token));
        Assert.Equal(1, await cluster.RunAsync(client.Store.IncrementAsync("writes", 0, cancellationToken: Token), Token));
        await WriteAsync(cluster, "client");
    }

    [Fact]
    public async Task Removal_is_refused_for_a_serving_voter_and_without_a_majority()
    {
        await using var cluster = await StartAsync("a", "b", "c");

        var serving = await Assert.ThrowsAsync<InvalidOperationException>(
            () => cluster.RunAsync(cluster["a"].RemoveVoterAsync(cluster.IdOf("c"), Token), Token));
        Assert.Contains("Stop the node first", serving.Message, StringComparison.Ordinal);

        cluster.Cut("a");
        await cluster.AdvanceAsync(Outage, Token);
        await Assert.ThrowsAsync<TableUnavailableException>(() => cluster.RunAsync(cluster["a"].RemoveVoterAsync(cluster.IdOf("c"), Token), Token));
        await AwaitVotersAsync(cluster, "a", "a", "b", "c");
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public async Task Lock_store_of_two_nodes_begins_on_the_voter_of_the_table(string creator)
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b");

        await WriteAsync(cluster, creator);

        var status = await cluster[creator].GetTableStatusAsync(Token);
        Assert.Equal((Assert.Single(status.Voters).Node, 1), (Assert.Single(status.Coordination!.Voters).Node, status.Coordination.Epoch));
    }

    /// <summary>Earlier versions chose the first voters of the lock store without regard to the table.</summary>
    [Fact]
    public async Task Lock_store_on_the_other_node_moves_to_the_voter_of_the_table_with_its_locks()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b");
        var (voter, other) = (await cluster["a"].GetTableStatusAsync(Token)).IsVoter ? ("a", "b") : ("b", "a");
        var table = cluster[other].TableOrNull!;
        var origin = RegisterOrigin.Create(Guid.NewGuid(), [table.Agreement.Setup.Acceptor]);
        await cluster.RunAsync(table.Client.GetOrAddHiddenRowAsync(CoordinationRow.Write(origin), Token), Token);
        var held = await cluster.RunAsync(cluster[other].Locks.AcquireAsync("job", cancellationToken: Token), Token);

        await AwaitVotersAsync(cluster, voter, voter);

        await cluster.RunAsync(held.ConfirmAsync(Token), Token);
        await cluster.KillAsync(other);
        await WriteAsync(cluster, voter);
    }

    [Fact]
    public async Task Second_of_two_nodes_is_degraded_while_it_cannot_keep_its_copy()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5), Token);
        var second = cluster[(await cluster["a"].GetTableStatusAsync(Token)).IsVoter ? "b" : "a"];
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(second)).Status);

        await FailStoreAsync(second.TableOrNull!.Agreement);

        var health = await CheckAsync(second);
        Assert.Equal((HealthStatus.Degraded, "This node cannot keep the second copy of the table: the disk is full."), (health.Status, health.Description));
    }

    [Fact]
    public async Task Missing_voter_of_the_table_does_not_hide_a_lock_store_without_a_majority()
    {
        await using var cluster = await StartAsync("a", "b", "c");
        cluster.Cut("c");
        await cluster.AdvanceAsync(Outage, Token);

        await FailStoreAsync(cluster["a"].Coordination.Host!.Register);

        Assert.Equal(HealthStatus.Unhealthy, (await CheckAsync(cluster["a"])).Status);
    }

    /// <summary>Starts nodes that all vote in both registers.</summary>
    private static async Task<GossipTestCluster> StartAsync(params string[] names)
    {
        var cluster = await MemoryNodes.StartAsync(names);
        await WriteAsync(cluster, names[0]);
        foreach (var name in names)
        {
            await AwaitVotersAsync(cluster, name, names);
        }

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5), Token); // until gossip has spread the notices of the lock store
        return cluster;
    }

    private static Task AwaitVotersAsync(GossipTestCluster cluster, string observer, params string[] voters)
    {
        var (node, expected) = (cluster[observer], voters.Select(cluster.IdOf).Order().ToList());
        return cluster.UntilAsync(
            () => Has(node.TableOrNull!.Agreement.Voters) && Has(node.Coordination.Host?.Register.Voters), TimeSpan.FromSeconds(30), Token);

        bool Has(Configuration? actual) => actual?.Acceptors.Select(static voter => voter.Node).SequenceEqual(expected) == true;
    }

    private static async Task WriteAsync(GossipTestCluster cluster, string name)
    {
        var node = cluster[name];
        var table = await cluster.RunAsync(node.Table.ReadAllAsync(Token), Token);
        Assert.True(await cluster.RunAsync(node.Table.InsertRowAsync($"{table.Version.Number}", new byte[1], table.Version, cancellationToken: Token), Token));
        await cluster.RunAsync(node.Store.IncrementAsync("writes", 1, cancellationToken: Token), Token);
    }

    private static Task<bool> FailStoreAsync(RegisterHost register) => register.Pump.InvokeAsync(
        static (engine, now) =>
        {
            engine.OnStorageFailed(now, "the disk is full");
            return true;
        },
        Token);

    private static Task<HealthCheckResult> CheckAsync(GossipNode node) => new GossipHealthCheck(node).CheckHealthAsync(new HealthCheckContext(), Token);
}
