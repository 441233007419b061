using Gossip.SignalR;
using Gossip.Tests.Transport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Xunit;

namespace Gossip.WebFarm.Tests.SignalR;

/// <summary>The behaviours that ASP.NET Core demands of a backplane. The sender is on node a, and the client on the same node or on b.</summary>
[Virtual]
public sealed class GossipHubLifetimeManagerTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static TheoryData<string> Places => ["a", "b"];

    [Fact]
    [Smoke]
    public async Task Each_way_to_send_reaches_its_recipients_on_all_nodes_once_and_in_order()
    {
        await using var script = await HubScript.StartAsync("abc");
        var (ann, annsPhone) = (await script.ConnectAsync("a", "ann", "red"), await script.ConnectAsync("b", "ann", "blue"));
        var (bob, stranger) = (await script.ConnectAsync("b", "bob", "red"), await script.ConnectAsync("c"));
        var hub = script["a"];

        await script.RunAsync(Task.WhenAll(
            hub.SendAllAsync("all", [], Token),
            hub.SendAllExceptAsync("allBut", [], [ann.Id, bob.Id], Token),
            hub.SendConnectionAsync(bob.Id, "one", [], Token),
            hub.SendConnectionAsync("unknown", "nobody", [], Token),
            hub.SendConnectionsAsync([ann.Id, stranger.Id, ann.Id, stranger.Id], "two", [], Token),
            hub.SendGroupAsync("red", "red", [], Token),
            hub.SendGroupAsync("Red", "nobody", [], Token),
            hub.SendGroupExceptAsync("red", "redBut", [], [bob.Id], Token),
            hub.SendGroupsAsync(["red", "blue"], "colours", [], Token),
            hub.SendUserAsync("ann", "ann", [], Token),
            hub.SendUserAsync("red", "nobody", [], Token),
            hub.SendUsersAsync(["ann", "bob", "ann"], "users", [], Token),
            script.Manager<OtherHub>("a").SendAllAsync("nobody", [], Token)));

        Assert.Equal(
            "all two red redBut colours ann users|all allBut colours ann users|all one red colours users|all allBut two",
            await script.ReceivedAsync("a", ann, annsPhone, bob, stranger));
    }

    [Theory]
    [MemberData(nameof(Places))]
    public async Task Groups_change_from_any_node_and_count_a_connection_once(string place)
    {
        await using var script = await HubScript.StartAsync("abc");
        var client = await script.ConnectAsync(place);
        await script.RunAsync(script["a"].RemoveFromGroupAsync(client.Id, "red", Token)); // it is not in the group
        await script.RunAsync(script["a"].AddToGroupAsync("unknown", "red", Token));
        await script.RunAsync(script["a"].AddToGroupAsync(client.Id, "red", Token));
        await script.RunAsync(script["b"].AddToGroupAsync(client.Id, "red", Token));
        await script.RunAsync(script["c"].SendGroupAsync("red", "in", [], Token));
        await script.RunAsync(script["c"].RemoveFromGroupAsync(client.Id, "red", Token));
        await script.RunAsync(script["c"].SendGroupAsync("red", "out", [], Token));

        Assert.Equal("in", await script.ReceivedAsync("c", client));
    }

    [Theory]
    [MemberData(nameof(Places))]
    public async Task Closed_connection_leaves_its_groups_and_its_user_keeps_the_other_one(string place)
    {
        await using var script = await HubScript.StartAsync("ab");
        var (closed, open) = (await script.ConnectAsync(place, "ann", "red"), await script.ConnectAsync(place, "ann"));
        await script.RunAsync(script[place].OnDisconnectedAsync(closed.Context));
        await script.RunAsync(Task.WhenAll(script["a"].SendUserAsync("ann", "ann", [], Token), script["a"].SendAllAsync("all", [], Token)));

        Assert.Equal("ann all", await script.ReceivedAsync("a", open));
        Assert.False(closed.ReadAsync().IsCompleted);
        Assert.Empty(script.Presence("a").List(group: "red"));
    }

    [Theory]
    [MemberData(nameof(Places))]
    public async Task Client_whose_write_fails_disturbs_neither_the_sender_nor_the_others(string place)
    {
        await using var script = await HubScript.StartAsync("ab");
        var (broken, sound) = (await script.ConnectAsync(place, null, "red"), await script.ConnectAsync(place, null, "red"));
        await broken.Output.CompleteAsync();
        await script.RunAsync(Task.WhenAll(script["a"].SendGroupAsync("red", "one", [], Token), script["a"].SendGroupAsync("red", "two", [], Token)));

        Assert.Equal("one two", await script.ReceivedAsync("a", sound));
    }

    [Fact]
    public async Task Client_that_reads_slowly_gets_all_in_order_and_holds_up_no_other()
    {
        await using var script = await HubScript.StartAsync("ab");
        var (slow, quick) = (await script.ConnectAsync("b"), await script.ConnectAsync("b"));
        string[] texts = [.. Enumerable.Range(0, 300).Select(static i => $"{i}".PadRight(1024))];
        await script.RunAsync(Task.WhenAll(texts.Select(text => script["a"].SendAllAsync("text", [text], Token))));

        foreach (var (client, text) in new[] { quick, slow }.SelectMany(client => texts.Select(text => (client, text))))
        {
            Assert.Equal(text, (await script.Cluster.RunAsync(client.ReadAsync(), Token)).Arguments[0]);
        }
    }

    [Fact]
    public async Task Client_that_is_far_behind_holds_up_no_other_and_catches_up_in_order()
    {
        await using var script = await HubScript.StartAsync("ab");
        var slow = await script.ConnectAsync("b");
        var other = await script.ConnectAsync("b");
        string[] texts = [.. Enumerable.Range(0, 12).Select(static i => $"{i}".PadRight(256 << 10))];

        await script.RunAsync(Task.WhenAll(texts.Select(text => script["a"].SendConnectionAsync(slow.Id, "text", [text], Token))));
        await script.RunAsync(script["a"].SendConnectionAsync(other.Id, "text", ["after"], Token));
        await script.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1), Token);

        Assert.Equal("after", (await other.ReadAsync().InTime()).Arguments[0]);
        foreach (var text in texts)
        {
            Assert.Equal(text, (await slow.ReadAsync().InTime()).Arguments[0]);
        }
    }

    [Fact]
    public async Task Client_that_stops_reading_is_disconnected_and_the_others_go_on()
    {
        await using var script = await HubScript.StartAsync("ab");
        var (stalled, other) = (await script.ConnectAsync("b"), await script.ConnectAsync("b"));
        var aborted = new TaskCompletionSource();
        await using var watching = stalled.Context.ConnectionAborted.Register(aborted.SetResult);

        await script.RunAsync(script["a"].SendConnectionAsync(stalled.Id, "text", [new string('x', 2 << 20)], Token));
        await script.RunAsync(script["a"].SendConnectionAsync(other.Id, "text", ["after"], Token));

        await script.RunAsync(aborted.Task);
        Assert.Equal("after", (await script.Cluster.RunAsync(other.ReadAsync(), Token)).Arguments[0]);
    }

    [Fact]
    public async Task Message_beyond_the_limit_is_refused_and_the_next_one_arrives()
    {
        await using var script = await HubScript.StartAsync("ab");
        var client = await script.ConnectAsync("b");
        var error = await Assert.ThrowsAsync<ArgumentException>(() => script["a"].SendAllAsync("text", [new string('x', 16 << 20)], Token));
        Assert.Contains("16 MiB", error.Message, StringComparison.Ordinal);
        Assert.Equal("", await script.ReceivedAsync("a", client));
    }

    [Fact]
    public async Task Message_goes_only_to_nodes_with_a_recipient()
    {
        await using var script = await HubScript.StartAsync("abc");
        var (member, _) = (await script.ConnectAsync("b", null, "red"), await script.ConnectAsync("c"));
        await script.RunAsync(script["a"].SendGroupExceptAsync("red", "nobody", [], [member.Id], Token));
        Assert.Equal(0, script.Sent("a"));
        await script.RunAsync(script["a"].SendGroupAsync("red", "red", [], Token));
        Assert.Equal(1, script.Sent("a"));
    }

    [Fact]
    public async Task Node_that_comes_later_knows_a_hundred_thousand_groups_before_it_sends()
    {
        await using var script = await HubScript.StartAsync("ab");
        var client = await script.ConnectAsync("a", null, [.. Enumerable.Range(0, 100_000).Select(static i => $"group-{i}")]);
        await script.Cluster.AddAsync("c", cancellationToken: Token);
        script.Attach("c");
        await script.RunAsync(Task.WhenAll(Enumerable.Range(0, 9).Select(i => script["c"].SendGroupAsync($"group-9999{i}", $"{i}", [], Token))));

        Assert.Equal("0 1 2 3 4 5 6 7 8", await script.ReceivedAsync("c", client));
        Assert.Single(script.Presence("b").List(group: "group-54321"));
    }

    [Fact]
    public async Task Two_nodes_change_thousands_of_groups_of_each_others_clients_at_once()
    {
        await using var script = await HubScript.StartAsync("ab");
        var (onA, onB) = (await script.ConnectAsync("a"), await script.ConnectAsync("b"));
        await script.RunAsync(Task.WhenAll(Enumerable.Range(0, 1500).SelectMany(i => new[]
        {
            script["a"].AddToGroupAsync(onB.Id, $"{i}", Token), script["b"].AddToGroupAsync(onA.Id, $"{i}", Token),
        })));

        Assert.All(Enumerable.Range(0, 1500), i => Assert.Equal(2, script.Presence("a").List(group: $"{i}").Count));
    }

    [Fact]
    public async Task Presence_follows_groups_a_cut_its_end_and_a_crash()
    {
        await using var script = await HubScript.StartAsync("abc");
        var (ann, bob) = (await script.ConnectAsync("b", "ann", "red"), await script.ConnectAsync("c", "bob"));
        Assert.Equal([new PresentConnection(bob.Id, "bob", script.Cluster.IdOf("c"))], script.Presence("a").List(user: "bob"));
        await using var changes = script.Presence("a").WatchAsync(group: "red", cancellationToken: Token).GetAsyncEnumerator(Token);

        await ExpectAsync("ann", isPresent: true);
        await script.RunAsync(script["b"].AddToGroupAsync(bob.Id, "red", Token));
        await ExpectAsync("bob", isPresent: true);
        script.Cluster.Cut("b");
        await ExpectAsync("ann", isPresent: false);
        script.Cluster.Heal();
        await ExpectAsync("ann", isPresent: true);
        Assert.Equal("", await script.ReceivedAsync("a", ann));
        await script.Cluster.KillAsync("c");
        await ExpectAsync("bob", isPresent: false);

        async Task ExpectAsync(string user, bool isPresent)
        {
            Assert.True(await script.Cluster.RunAsync(changes.MoveNextAsync().AsTask(), Token));
            Assert.Equal((user, isPresent), (changes.Current.Connection.User, changes.Current.IsPresent));
        }
    }

    [Theory]
    [MemberData(nameof(Places))]
    public async Task Client_answers_with_a_result_an_error_or_the_wrong_type(string place)
    {
        await using var script = await HubScript.StartAsync("ab");
        var client = await script.ConnectAsync(place);

        Assert.Equal(10, await CallAsync(static id => CompletionMessage.WithResult(id, 10)));
        Assert.Equal("no", (await Assert.ThrowsAsync<HubException>(() => CallAsync(static id => CompletionMessage.WithError(id, "no")))).Message);
        var wrong = await Assert.ThrowsAsync<HubException>(() => CallAsync(static id => CompletionMessage.WithResult(id, "ten")));
        Assert.Contains("Int32", wrong.Message, StringComparison.Ordinal);

        async Task<int> CallAsync(Func<string, CompletionMessage> answer)
        {
            var call = script["a"].InvokeConnectionAsync<int>(client.Id, "ask", [], Token);
            await script.RunAsync(client.AnswerAsync(script[place], answer((await script.Cluster.RunAsync(client.ReadAsync(), Token)).InvocationId!)));
            return await script.Cluster.RunAsync(call, Token);
        }
    }

    [Fact]
    public async Task Calls_from_several_nodes_get_their_own_results_and_only_their_client_may_answer()
    {
        await using var script = await HubScript.StartAsync("abc");
        var client = await script.ConnectAsync("b");
        string[] callers = ["a", "a", "b", "c"];
        var calls = callers.Select((node, i) => script[node].InvokeConnectionAsync<string>(client.Id, "text", [$"{i}"], Token)).ToList();
        foreach (var _ in callers)
        {
            var asked = await script.Cluster.RunAsync(client.ReadAsync(), Token);
            var answer = CompletionMessage.WithResult(asked.InvocationId!, asked.Arguments[0]);
            await Assert.ThrowsAsync<InvalidOperationException>(() => script["b"].SetConnectionResultAsync("another", answer));
            await script.RunAsync(client.AnswerAsync(script["b"], answer));
        }

        Assert.Equal(["0", "1", "2", "3"], await script.Cluster.RunAsync(Task.WhenAll(calls), Token));
    }

    [Theory]
    [InlineData("a", "closes")]
    [InlineData("b", "closes")]
    [InlineData("a", "aborts")]
    [InlineData("b", "aborts")]
    [InlineData("b", "crashes")]
    [InlineData("a", "is cancelled")]
    [InlineData("b", "is cancelled")]
    public async Task Call_without_an_answer_fails(string place, string end)
    {
        await using var script = await HubScript.StartAsync("ab");
        var client = await script.ConnectAsync(place);
        using var cancellation = new CancellationTokenSource();
        var call = script["a"].InvokeConnectionAsync<int>(client.Id, "ask", [], cancellation.Token);
        await script.Cluster.RunAsync(client.ReadAsync(), Token);

        await (end == "closes" ? script.RunAsync(script[place].OnDisconnectedAsync(client.Context))
            : end == "aborts" ? Task.Run(client.Context.Abort, Token)
            : end == "crashes" ? script.Cluster.KillAsync(place)
            : cancellation.CancelAsync());
        Assert.IsType(end == "is cancelled" ? typeof(HubException) : typeof(IOException), await Record.ExceptionAsync(() => script.RunAsync(call)));
        var missing = await Assert.ThrowsAsync<IOException>(() => script["a"].InvokeConnectionAsync<int>("none", "ask", [], Token));
        Assert.Equal("Connection 'none' does not exist.", missing.Message);
    }

    [Fact]
    public void Repeated_batch_is_not_new_and_one_of_a_forgotten_session_asks_for_a_new_one()
    {
        var peer = new BackplanePeer(default);
        Assert.Equal(
            [(BatchAck.BeginAnew, false), (BatchAck.Applied, true), (BatchAck.Applied, false), (BatchAck.Applied, true), (BatchAck.BeginAnew, false)],
            new (int Session, int Number)[] { (1, 5), (2, 0), (2, 0), (2, 1), (1, 0) }.Select(one => peer.Admit(new(one.Session, one.Number, []))).ToList());
    }

    [Fact]
    public void Mutated_batches_are_read_or_refused_with_a_typed_error()
    {
        var frame = new Frame(FrameKind.ToGroups, "hub", "id", ["red"]) { Excluded = ["one"], Message = [new("json", new byte[9])] }.Encode();
        var random = new Random(1);
        var errors = Enumerable.Range(0, 4000).Select(_ =>
        {
            var bytes = Batch.Encode(1, 0, [frame, frame]).Encoded.ToArray();
            bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            return Record.Exception(() => Batch.Read(bytes))?.GetType().Name ?? "none";
        });
        Assert.Equal([nameof(InvalidDataException), "none"], errors.Distinct().Order(StringComparer.Ordinal));
    }
}
