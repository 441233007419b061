using Xunit;

namespace Gossip.WebFarm.Tests.SignalR;

[Virtual]
public sealed class SickNodeTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Stalled_node_is_waited_for_once_and_catches_up_in_order()
    {
        await using var script = await HubScript.StartAsync("ab");
        var (here, there) = (await script.ConnectAsync("a"), await script.ConnectAsync("b"));
        var stall = new Stall(script.Cluster["b"]);
        var first = script["a"].AddToGroupAsync(here.Id, "blue", Token);
        await script.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(250), Token);
        await script.Cluster.UntilAsync(() => first.IsCompleted, TimeSpan.FromSeconds(4), Token);

        Task[] later =
        [
            script["a"].AddToGroupAsync(here.Id, "red", Token),
            script["a"].SendGroupAsync("red", "before", [], Token),
            script["a"].AddToGroupAsync(there.Id, "red", Token),
            script["a"].SendGroupAsync("red", "in", [], Token),
            script["a"].RemoveFromGroupAsync(there.Id, "red", Token),
            script["a"].SendGroupAsync("red", "after", [], Token),
        ];
        Assert.True(Array.TrueForAll(later, static call => call.IsCompletedSuccessfully));
        await script.Cluster.AdvanceAsync(TimeSpan.FromSeconds(12), Token);
        stall.End();

        Assert.Equal("before in after|in", await script.ReceivedAsync("a", here, there));
        Assert.Single(script.Presence("b").List(group: "red"));
    }

    /// <summary>Lanes repeat only what the network has lost, so the outbox needs retries of its own.</summary>
    [Fact]
    public async Task Batch_that_the_other_node_fails_to_take_arrives_later_and_in_order()
    {
        await using var script = await HubScript.StartAsync("ab");
        var client = await script.ConnectAsync("b");
        var failures = 0;
        script.Cluster["b"].Messages.Use((message, next, token) => failures++ < 2 ? throw new IOException("not now") : next(message, token));

        await script.RunAsync(script["a"].SendConnectionAsync(client.Id, "first", [], Token));
        await script.Cluster.UntilAsync(() => failures > 0, cancellationToken: Token);
        await script.RunAsync(script["a"].SendConnectionAsync(client.Id, "second", [], Token));

        Assert.Equal("first second", await script.ReceivedAsync("a", client));
    }

    [Fact]
    public async Task Removal_during_a_partition_holds_when_it_heals()
    {
        await using var script = await HubScript.StartAsync("ab");
        var (removed, readmitted) = (await script.ConnectAsync("b", null, "secret"), await script.ConnectAsync("b", null, "secret"));
        script.Cluster.Cut("b");
        await script.Cluster.UntilAsync(() => script.Presence("a").List().Count == 0, TimeSpan.FromSeconds(60), Token);
        await script.RunAsync(script["a"].RemoveFromGroupAsync(removed.Id, "secret", Token));
        await script.RunAsync(script["a"].RemoveFromGroupAsync(readmitted.Id, "secret", Token));
        await script.RunAsync(script["a"].AddToGroupAsync(readmitted.Id, "secret", Token));
        script.Cluster.Heal();
        await script.Cluster.UntilAsync(() => script.Presence("a").List().Count == 2, TimeSpan.FromSeconds(60), Token);

        await script.RunAsync(script["a"].SendGroupAsync("secret", "plans", [], Token));

        Assert.Equal("|plans", await script.ReceivedAsync("a", removed, readmitted));
    }

    [Fact]
    public async Task Node_that_has_not_heard_of_a_member_still_reaches_it()
    {
        await using var script = await HubScript.StartAsync("ab");
        _ = new Stall(script.Cluster["b"]);
        var client = await script.ConnectAsync("a", "ann", "red");
        Assert.Empty(script.Presence("b").List());

        await script.RunAsync(script["b"].SendGroupAsync("red", "red", [], Token));
        await script.RunAsync(script["b"].SendGroupAsync("blue", "nobody", [], Token));
        await script.RunAsync(script["b"].SendUserAsync("ann", "ann", [], Token));
        Assert.Equal("red ann", await script.ReceivedAsync("b", client));
    }

    [Fact]
    public async Task Doubt_about_a_healthy_node_sends_it_no_message()
    {
        await using var script = await HubScript.StartAsync("ab");
        var client = await script.ConnectAsync("b");
        await script.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1), Token);
        await script.RunAsync(script["a"].SendGroupAsync("red", "nobody", [], Token));

        Assert.Equal("", await script.ReceivedAsync("a", client));
        Assert.Equal(1, script.Sent("a"));
    }

    [Fact]
    public async Task New_node_sends_before_it_knows_a_stalled_nodes_clients()
    {
        await using var script = await HubScript.StartAsync("ab");
        var (healthy, late) = (await script.ConnectAsync("a", null, "red"), await script.ConnectAsync("b", null, "red"));
        await script.Cluster.AddAsync("c", cancellationToken: Token);
        await script.Cluster.AdvanceAsync(TimeSpan.FromSeconds(2), Token);
        var stall = new Stall(script.Cluster["b"]);
        script.Attach("c");

        var sending = script["c"].SendGroupAsync("red", "red", [], Token);
        await script.Cluster.UntilAsync(() => sending.IsCompleted, TimeSpan.FromSeconds(4), Token);
        Assert.Equal("red", await script.ReceivedAsync("c", healthy));
        stall.End();
        Assert.Equal("red", await script.ReceivedAsync("c", late));
    }

    [Fact]
    public async Task Full_backlog_is_dropped_without_failing_a_send_or_losing_a_change_of_groups()
    {
        await using var script = await HubScript.StartAsync("ab");
        var client = await script.ConnectAsync("b", "bob", "secret");
        var stall = new Stall(script.Cluster["b"]);
        await script.ConnectAsync("a", "ann", "red");
        await script.RunAsync(script["a"].RemoveFromGroupAsync(client.Id, "secret", Token));
        var text = new string('x', 8 << 20);
        for (var i = 0; i < 9; i++)
        {
            await script.RunAsync(script["a"].SendConnectionAsync(client.Id, "text", [text], Token));
        }

        stall.End();
        await script.Cluster.UntilAsync(() => script.Presence("b").List(group: "red").Count == 1, cancellationToken: Token);
        Assert.Equal("", await script.ReceivedAsync("a", client));
        Assert.Empty(script.Presence("b").List(group: "secret"));
    }
}
