using Gossip.Testing;
using Xunit;

namespace Gossip.Tests.Testing;

[Real]
public sealed class GossipTestClusterTests
{
    private const int Type = MessageTypeNumber.FirstUser;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Killed_node_is_dead_and_returns_with_its_identity()
    {
        await using var cluster = await StartAsync("a", "b", "c");
        var before = cluster["b"].Instance;

        await cluster.KillAsync("b");
        await cluster.UntilAsync(() => StateOf(cluster, "b", "a") == MemberState.Dead, cancellationToken: Token);
        Assert.Equal(["a", "c"], cluster.Nodes.Keys.Order());

        var after = await cluster.AddAsync("b", cancellationToken: Token);
        await cluster.UntilAsync(() => StateOf(cluster, "b", "a") == MemberState.Alive, cancellationToken: Token);
        Assert.Equal(before.Id, after.Id);
        Assert.True(after.Instance.Generation > before.Generation);
    }

    [Fact]
    public async Task Best_effort_messages_of_a_client_arrive()
    {
        await using var cluster = await StartAsync("a", "b");
        var client = await cluster.AddAsync("client", static options => options.Client = true, Token);
        var arrived = 0;
        foreach (var member in new[] { cluster["a"], cluster["b"] })
        {
            member.Messages.HandleInline<int>((_, _) => Interlocked.Increment(ref arrived));
        }

        var sent = await client.Messages.SendAsync(Target.All, 1, new SendOptions { Delivery = Delivery.BestEffort }, Token);

        Assert.Equal(2, sent.Targets.Count(static target => target.Succeeded));
        await cluster.UntilAsync(() => Volatile.Read(ref arrived) == 2, cancellationToken: Token);
    }

    [Fact]
    public async Task Cluster_accepts_the_longest_timeout_and_a_second_disposal()
    {
        await using var cluster = await StartAsync("a", "b");
        await cluster.KillAsync("b");

        await cluster.UntilAsync(() => StateOf(cluster, "b", "a") == MemberState.Dead, TimeSpan.MaxValue, cancellationToken: Token);

        await cluster.DisposeAsync();
        Assert.Empty(cluster.Nodes);
    }

    [Fact]
    public async Task Nodes_that_are_added_at_the_same_time_have_addresses_of_their_own()
    {
        await using var cluster = await StartAsync("a");
        using var start = new Barrier(12);
        var added = await Task.WhenAll(Enumerable.Range(0, start.ParticipantCount).Select(number => Task.Factory.StartNew(
            () =>
            {
                start.SignalAndWait(Token);
                return cluster.AddAsync($"n{number}", cancellationToken: Token);
            },
            Token,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default).Unwrap()));
        Assert.Equal(added.Length, added.Select(static node => node.View.Local.Address).Distinct().Count());
    }

    [Fact]
    public async Task Stopped_node_has_left()
    {
        await using var cluster = await StartAsync("a", "b");
        await cluster.StopAsync("b");
        Assert.Equal(MemberState.Left, StateOf(cluster, "b", "a"));
    }

    [Fact]
    public async Task Lock_of_a_killed_node_is_granted_after_its_lease()
    {
        await using var cluster = await StartAsync("a", "b", "c");
        var held = await cluster.RunAsync(cluster["a"].Locks.AcquireAsync("import", cancellationToken: Token), Token);
        var next = cluster["b"].Locks.AcquireAsync("import", cancellationToken: Token);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1), Token);
        Assert.False(next.IsCompleted);

        await cluster.KillAsync("a");
        Assert.True((await cluster.RunAsync(next, Token)).Token > held.Token);
    }

    [Fact]
    public async Task Cut_node_is_dead_for_the_others_until_the_network_heals()
    {
        await using var cluster = await StartAsync("a", "b", "c");
        cluster.Cut("c");
        await cluster.UntilAsync(
            () => StateOf(cluster, "c", "a") == MemberState.Dead && StateOf(cluster, "a", "c") == MemberState.Dead,
            cancellationToken: Token);
        Assert.Equal(MemberState.Alive, StateOf(cluster, "b", "a"));

        cluster.Heal();
        await cluster.UntilAsync(
            () => StateOf(cluster, "c", "a") == MemberState.Alive && StateOf(cluster, "a", "c") == MemberState.Alive,
            cancellationToken: Token);
    }

    [Fact]
    public async Task Lost_datagrams_are_best_effort_messages_and_no_reliable_ones()
    {
        await using var cluster = await StartAsync("a", "b");
        var received = new List<string>();
        cluster["b"].Messages.Handle(Type, (message, _) =>
        {
            lock (received)
            {
                received.Add(message.ReadText());
            }

            return default;
        });
        cluster.Loss = 1;
        var target = Target.Node(cluster.IdOf("b"));
        await cluster["a"].Messages.SendAsync(target, Type, MessagePayload.FromText("best effort"), new SendOptions { Delivery = Delivery.BestEffort }, Token);
        var sent = await cluster.RunAsync(
            cluster["a"].Messages.SendAsync(target, Type, MessagePayload.FromText("reliable"), cancellationToken: Token).AsTask(),
            Token);

        Assert.True(sent.Succeeded);
        Assert.Equal(["reliable"], received);
    }

    [Fact]
    public async Task Clock_does_not_outrun_a_handler_that_occupies_its_thread()
    {
        await using var cluster = await StartAsync("a", "b");
        cluster["b"].Messages.Handle(Type, static (_, _) =>
        {
            Thread.Sleep(500); // as when its code is compiled on a busy machine
            return default;
        });

        var sent = await cluster.RunAsync(cluster["a"].Messages.SendAsync(Target.All, Type, MessagePayload.Empty, cancellationToken: Token).AsTask(), Token);

        Assert.Equal(SendOutcome.Handled, Assert.Single(sent.Targets).Outcome);
    }

    /// <summary>Steps are counted, not timed. A process of its own has no other tests in its thread pool.</summary>
    [Fact]
    public async Task Blocked_pool_thread_does_not_keep_the_steps_small()
    {
        var (exitCode, output) = await ChildTest.RunAsync(typeof(GossipTestClusterTests), nameof(Advance_beside_a_blocked_thread), ("GOSSIP_CHILD", "1"));
        Assert.True(exitCode == 0, output);
    }

    internal static async Task Advance_beside_a_blocked_thread()
    {
        await using var cluster = await StartAsync("a");
        using var release = new ManualResetEventSlim();
        var blocked = Task.Run(() => release.Wait(Token), Token);
        var last = cluster.Time.GetTimestamp();

        // While the pool counts as busy no step is longer than 25 ms, and the limit is reached without a large one.
        await cluster.UntilAsync(
            () => cluster.Time.GetElapsedTime(Interlocked.Exchange(ref last, cluster.Time.GetTimestamp())) > TimeSpan.FromMilliseconds(500),
            cancellationToken: Token);

        release.Set();
        await blocked;
    }

    [Fact]
    public async Task Minutes_pass_without_a_change_of_members()
    {
        await using var cluster = await StartAsync("a", "b", "c");
        var started = cluster.Time.GetTimestamp();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2), Token);
        Assert.True(cluster.Time.GetElapsedTime(started) >= TimeSpan.FromMinutes(2));
        Assert.All(cluster.Nodes.Values, node => Assert.All(node.View.Members, static member => Assert.Equal(MemberState.Alive, member.State)));
    }

    [Fact]
    public async Task Condition_that_stays_false_throws_what_the_nodes_see()
    {
        await using var cluster = await StartAsync("a", "b");
        var error = await Assert.ThrowsAsync<TimeoutException>(() => cluster.UntilAsync(static () => false, TimeSpan.FromSeconds(3), Token));
        Assert.Equal("The condition was not true within 3 s of the cluster's time. a sees a Alive, b Alive. b sees a Alive, b Alive.", error.Message);
    }

    [Fact]
    public async Task Unknown_and_repeated_names_are_refused()
    {
        await using var cluster = await StartAsync("a");
        Assert.Contains("no node 'b'. Its running nodes are a", Assert.Throws<ArgumentException>(() => cluster["b"]).Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => cluster.Cut("b"));
        await Assert.ThrowsAsync<ArgumentException>(() => cluster.AddAsync("a", cancellationToken: Token));
        await Assert.ThrowsAsync<ArgumentException>(() => GossipTestCluster.StartAsync("a", "a"));
    }

    private static Task<GossipTestCluster> StartAsync(params string[] names) => GossipTestCluster.StartAsync(names, null, cancellationToken: Token);

    private static MemberState? StateOf(GossipTestCluster cluster, string name, string seenBy) => cluster[seenBy].View.Find(cluster.IdOf(name))?.State;
}
