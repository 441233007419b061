using System.Collections.Concurrent;
using Gossip.Coordination;
using Gossip.Hosting;
using Gossip.Messaging;
using Gossip.Operations;
using Gossip.Testing;
using Gossip.Tests.Transport;
using Gossip.Wire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>A client removes a dead member, makes a member leave, and has a leadership handed over.</summary>
[Virtual]
public sealed class OperatorRequestTests
{
    private const string Election = "billing";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Client_removes_a_dead_member_from_all_views_but_no_live_one()
    {
        await using var cluster = await MemoryNodes.StartAsync(
            ["a", "b", "c"], static options => (options.Table, options.AllowUpdates) = (null, options.NodeId == "a"), cancellationToken: Token);
        var (client, dead) = (await AddClientAsync(cluster, "tool"), cluster.IdOf("c"));
        var id = new byte[NodeId.Size];
        dead.Write(id);

        Assert.False(await cluster.RunAsync(client.ForgetAsync(dead, Token), Token));
        Assert.Equal([0], (await AskAsync(cluster, client, "a", RemovalRequests.ForgetMessageType, id)).Reply.Encoded.ToArray());
        await cluster.KillAsync("c");
        await cluster.UntilAsync(() => cluster.Nodes.Values.All(node => node.View.Find(dead)!.State == MemberState.Dead), cancellationToken: Token);

        Assert.True(await cluster.RunAsync(client.ForgetAsync(dead, Token), Token));
        await cluster.UntilAsync(() => cluster.Nodes.Values.All(node => node.View.Find(dead) is null), cancellationToken: Token);
    }

    [Fact]
    public async Task Without_AllowUpdates_only_a_member_itself_removes_a_dead_one()
    {
        await using var cluster = await MemoryNodes.StartAsync(["a", "b"], static options => options.Table = null, cancellationToken: Token);
        var (client, dead) = (await AddClientAsync(cluster, "tool"), cluster.IdOf("b"));
        await cluster.KillAsync("b");
        await cluster.UntilAsync(() => cluster.Nodes.Values.All(node => node.View.Find(dead)!.State == MemberState.Dead), cancellationToken: Token);

        var refusal = await Assert.ThrowsAsync<RequestRefusedException>(() => cluster.RunAsync(client.RequestForgetAsync(dead, Token), Token));

        Assert.Contains(nameof(GossipOptions.AllowUpdates), refusal.Message, StringComparison.Ordinal);
        Assert.All(cluster.Nodes.Values, node => Assert.NotNull(node.View.Find(dead)));
        Assert.True(await cluster.RunAsync(cluster["a"].ForgetAsync(dead, Token), Token));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_forgets_in_its_own_view_if_no_member_does(bool isAlone)
    {
        await using var cluster = await MemoryNodes.StartAsync(["a", "b"], static options => options.Table = null, cancellationToken: Token);
        var (client, dead) = (await AddClientAsync(cluster, "tool"), cluster.IdOf("b"));
        await cluster.KillAsync("b");
        await cluster.UntilAsync(() => cluster.Nodes.Values.All(node => node.View.Find(dead)!.State == MemberState.Dead), cancellationToken: Token);
        var forgetting = client.ForgetAsync(dead, Token); // first, because a client that reaches no member empties its view
        if (isAlone)
        {
            cluster.Cut("tool");
        }

        Assert.True(await cluster.RunAsync(forgetting, Token));

        await cluster.UntilAsync(() => client.View.Find(dead) is null, cancellationToken: Token);
        Assert.NotNull(cluster["a"].View.Find(dead));
    }

    [Fact]
    public async Task Member_leaves_only_with_AllowLeaveRequests()
    {
        await using var cluster = await MemoryNodes.StartAsync(
            ["a", "b"], static options => (options.AllowUpdates, options.AllowLeaveRequests) = (true, options.NodeId == "a"), cancellationToken: Token);
        var client = await AddClientAsync(cluster, "tool");
        await cluster.RunAsync(client.Store.SetAsync("color", "blue", Token), Token);

        var refusal = await Assert.ThrowsAsync<RequestRefusedException>(() => cluster.RunAsync(client.RequestLeaveAsync(cluster.IdOf("b"), Token), Token));
        await cluster.RunAsync(client.RequestLeaveAsync(cluster.IdOf("a"), Token), Token);
        await cluster.UntilAsync(() => cluster["b"].View.Find(cluster.IdOf("a"))!.State == MemberState.Left, cancellationToken: Token);

        Assert.Contains(nameof(GossipOptions.AllowLeaveRequests), refusal.Message, StringComparison.Ordinal);
        Assert.Equal((GossipNodeState.Left, GossipNodeState.Running), (cluster["a"].State, cluster["b"].State));
        Assert.Equal(HealthStatus.Unhealthy, await HealthAsync(cluster["a"]));
        Assert.Equal("blue", await cluster.RunAsync(cluster["b"].Store.GetAsync<string>("color", Token), Token));
    }

    [Fact]
    [Real]
    public async Task Hosted_member_signals_its_host_and_is_unhealthy_until_that_stops()
    {
        await using var cluster = new LocalCluster();
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddGossip(options =>
        {
            LocalCluster.SetDefaults(options);
            (options.ClusterName, options.BindAddress, options.AllowLeaveRequests) = (cluster.Name, LocalCluster.AnyPort, true);
        });
        using var host = builder.Build();
        await host.StartAsync(Token);
        var hosted = host.Services.GetRequiredService<GossipNode>();
        var other = await cluster.JoinAsync(hosted);

        await other.RequestLeaveAsync(hosted.Id, Token);

        Assert.Equal((GossipNodeState.Running, HealthStatus.Unhealthy), (hosted.State, await HealthAsync(hosted)));
        await host.WaitForShutdownAsync(Token).InTime();
        await other.WaitForViewAsync(view => view.Find(hosted.Id)!.State == MemberState.Left, Token).InTime();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Work_ends_before_the_named_leader_begins_and_the_former_stays_a_candidate(bool isLeaderClient)
    {
        await using var cluster = await MemoryNodes.StartAsync(["a", "b", "c"], static options => options.AllowUpdates = true, cancellationToken: Token);
        var (client, first) = (await AddClientAsync(cluster, "tool"), isLeaderClient ? await AddClientAsync(cluster, "job") : cluster["a"]);
        ConcurrentQueue<string> steps = [];
        await LeadAsync(cluster, first, "first", steps);
        await LeadAsync(cluster, cluster["b"], "b", steps);
        await LeadAsync(cluster, cluster["c"], "c", steps);

        var former = await cluster.RunAsync(client.Locks.RequestHandOverAsync(Election, cluster.IdOf("c"), Token), Token);
        await cluster.UntilAsync(() => steps.Count == 3, cancellationToken: Token);
        await UntilCandidatesAsync(cluster, 3);
        await cluster.RunAsync(cluster["c"].Locks.RequestHandOverAsync(Election, first.Id, Token), Token);
        await cluster.UntilAsync(() => steps.Count == 5, cancellationToken: Token);

        // A request for the first term must not end the second one.
        var late = WireEncoding.Encode(new HandOverRequest(Election, first.Id, former!.Token, default), HandOverRequest.Write);
        Assert.Equal([0], (await AskAsync(cluster, client, "a", HandOverRequests.HandOverMessageType, late)).Reply.Encoded.ToArray());
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2), Token);
        Assert.Equal(first.Instance, former.Node);
        Assert.Equal(["first begins", "first ends", "c begins", "c ends", "first begins"], steps);
    }

    [Fact]
    public async Task Hand_over_of_a_client_is_answered_without_a_silent_member()
    {
        await using var cluster = await MemoryNodes.StartAsync(["a", "b", "c", "d"], static options => options.AllowUpdates = true, cancellationToken: Token);
        var (client, leader) = (await AddClientAsync(cluster, "tool"), await AddClientAsync(cluster, "job"));
        await LeadAsync(cluster, leader, "job", []);
        var voters = (await cluster["a"].GetTableStatusAsync(Token)).Voters.Select(static voter => voter.Node);
        var silent = cluster.Nodes.Values.First(node => !node.Options.Client && !voters.Contains(node.Id));
        silent.Messages.Use(static async (context, next, token) =>
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, token);
            return await next(context, token);
        });
        var start = client.Time.GetTimestamp();

        await cluster.RunAsync(client.Locks.RequestHandOverAsync(Election, cancellationToken: Token), Token);

        Assert.InRange(client.Time.GetElapsedTime(start), TimeSpan.Zero, TimeSpan.FromSeconds(2));
    }

    [Fact]
    public async Task Hand_over_is_refused_without_AllowUpdates_and_for_a_lock()
    {
        await using var cluster = await MemoryNodes.StartAsync(
            ["a", "b"], static options => options.AllowUpdates = options.NodeId == "b", cancellationToken: Token);
        var client = await AddClientAsync(cluster, "tool");
        ConcurrentQueue<string> steps = [];
        await LeadAsync(cluster, await AddClientAsync(cluster, "job"), "job", steps);
        var held = await cluster.RunAsync(cluster["b"].Locks.AcquireAsync("import", Token), Token);

        Assert.Contains(nameof(GossipOptions.AllowUpdates), await RefusalAsync(Election), StringComparison.Ordinal);
        Assert.Contains("as a lock", await RefusalAsync("import"), StringComparison.Ordinal);
        Assert.Null(await cluster.RunAsync(client.Locks.RequestHandOverAsync("unused", cancellationToken: Token), Token));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2), Token);
        Assert.Equal(["job begins"], steps);
        Assert.True(held.IsHeld);

        async Task<string> RefusalAsync(string name) =>
            (await Assert.ThrowsAsync<RequestRefusedException>(
                () => cluster.RunAsync(client.Locks.RequestHandOverAsync(name, cancellationToken: Token), Token))).Message;
    }

    [Fact]
    public async Task Malformed_request_is_refused()
    {
        await using var cluster = await MemoryNodes.StartAsync(
            ["a", "b"], static options => options.AllowUpdates = options.AllowLeaveRequests = true, cancellationToken: Token);

        foreach (var type in new[] { RemovalRequests.ForgetMessageType, LeaveRequests.LeaveMessageType, HandOverRequests.HandOverMessageType })
        {
            Assert.Equal(Answer.Refused("the request is malformed").Error, (await AskAsync(cluster, cluster["b"], "a", type, [0xFF, 0xFF, 0xFF])).Error);
        }

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1), Token);
        Assert.Equal(GossipNodeState.Running, cluster["a"].State);
    }

    private static async Task<GossipNode> AddClientAsync(GossipTestCluster cluster, string name)
    {
        var client = await cluster.AddAsync(name, static options => options.Client = true, Token);
        await cluster.UntilAsync(
            () => cluster.Nodes.Values.All(node => node.Options.Client || client.View.Find(node.Id) is not null), cancellationToken: Token);
        return client;
    }

    private static async Task<Answer> AskAsync(GossipTestCluster cluster, GossipNode from, string to, int type, byte[] payload) =>
        (await cluster.RunAsync(from.Messages.Service.AskAsync(cluster.IdOf(to), type, MessagePayload.FromBytes(payload), Token), Token)).Answer;

    private static async Task<HealthStatus> HealthAsync(GossipNode node) =>
        (await new GossipHealthCheck(node).CheckHealthAsync(new HealthCheckContext(), Token)).Status;

    /// <summary>Makes a node a candidate whose work needs half a second to end, and waits until the voters have its request.</summary>
    private static async Task LeadAsync(GossipTestCluster cluster, GossipNode node, string name, ConcurrentQueue<string> steps)
    {
        var before = await CountCandidatesAsync(cluster);
        _ = node.Locks.LeadAsync(
            Election,
            async (_, end) =>
            {
                steps.Enqueue($"{name} begins");
                await Task.Delay(Timeout.InfiniteTimeSpan, cluster.Time, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await Task.Delay(TimeSpan.FromMilliseconds(500), cluster.Time, Token);
                steps.Enqueue($"{name} ends");
            },
            Token);
        await cluster.UntilAsync(() => !steps.IsEmpty, cancellationToken: Token);
        await UntilCandidatesAsync(cluster, before + 1);
    }

    private static async Task UntilCandidatesAsync(GossipTestCluster cluster, int count)
    {
        while (await CountCandidatesAsync(cluster) < count)
        {
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(100), Token);
        }
    }

    /// <summary>Counts the leader and those that wait.</summary>
    private static async Task<int> CountCandidatesAsync(GossipTestCluster cluster) =>
        (await cluster.RunAsync(cluster["a"].ReadCoordinationAsync(Token).AsTask(), Token)).FindLock(Election)?.Waiting.Count + 1 ?? 0;
}
