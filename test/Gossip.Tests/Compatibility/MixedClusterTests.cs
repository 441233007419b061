using System.Collections.Concurrent;
using System.Globalization;
using Gossip.Compatibility;
using Gossip.Coordination;
using Gossip.Tests.Coordination;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Compatibility;

/// <summary>Nodes of a released version and of this one are one cluster: a running one can be upgraded node by node.</summary>
[Long]
public sealed class MixedClusterTests
{
    private const string Released = "aaeff4e"; // version 0.1
    private const string ReleasedWithStore = "09ecb2bd"; // version 0.2
    private const string ReleasedWithShares = "787626ae"; // version 0.3
    private const string ReleasedWithNames = "e6051433"; // version 0.4
    private const string ReleasedWithForms = "b48185ed"; // version 0.5
    private const string ReleasedWithLifelines = "5d15f8a9"; // version 0.6
    private const string ReleasedWithDrains = "89310ef3"; // version 0.7
    private const string ReleasedWithSingleForms = "22ef1546"; // version 0.8
    private const string ReleasedWithoutBypass = "8eea0a82"; // version 0.9
    private const string ReleasedWithCrowdedZones = "ea7afca1"; // version 0.10
    private const string LastReleased = "0fecc956"; // version 0.11
    private const string ReleasedTag = "released";
    private const string OurTag = "ours";
    private const int Voters = 3;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private sealed record Note(string Text);

    private sealed record Question(string Text);

    private sealed record Answer(string Text);

    [Fact]
    [Full]
    public async Task Released_and_current_nodes_share_messages_topics_and_the_table()
    {
        var assembly = await ReleasedSource.BuildAsync(Released);
        foreach (var key in new[] { "", GossipKeys.Generate() })
        {
            await using var cluster = new LocalCluster();
            await using var first = await ReleasedNode.StartAsync(assembly, cluster.Name, key);
            ConcurrentQueue<string> heard = [];
            await SubscribeAsClientAsync(cluster, key, first);
            GossipNode[] ours = [await StartAsync(cluster, key, first.Address, heard), await StartAsync(cluster, key, first.Address, heard)];
            await using var second = await ReleasedNode.StartAsync(assembly, cluster.Name, key, LocalCluster.Address(ours[0]));
            await using var topic = await ours[0].Topics.SubscribeAsync<Note>("news.*", (note, _, _) => Hear(heard, note), cancellationToken: Token);

            await MeetAsync([first, second], ours);
            await TalkAsync(first, ours, heard);
            await VoteAsync([first, second], ours);
            var refusal = await Assert.ThrowsAsync<RequestRefusedException>(() => ours[0].RequestLeaveAsync(first.Id, Token));
            Assert.Contains("Upgrade that node", refusal.Message, StringComparison.Ordinal);
            Assert.Equal(0, await ours[0].AcknowledgeRecoveryAsync(Token));
            await LockAsync(first, ours);
            await using var client = await ReleasedNode.StartClientAsync(assembly, cluster.Name, key, LocalCluster.Address(ours[0]));
            await ReachClientAsync(client, [first, second], ours);
            await SubscribeToManyAsync(assembly, cluster, key, first, ours[1]);
        }
    }

    [Theory]
    [FullData(ReleasedWithStore)]
    [FullData(ReleasedWithShares)]
    [FullData(ReleasedWithNames)]
    [FullData(ReleasedWithForms)]
    [FullData(ReleasedWithLifelines)]
    [FullData(ReleasedWithDrains)]
    [FullData(ReleasedWithSingleForms)]
    [FullData(ReleasedWithoutBypass)]
    [FullData(ReleasedWithCrowdedZones)]
    [InlineData(LastReleased)]
    public async Task Released_nodes_share_locks_and_the_store_and_are_replaced_one_by_one(string commit)
    {
        var (assembly, key) = (await ReleasedSource.BuildAsync(commit), GossipKeys.Generate());
        await using var cluster = new LocalCluster();
        await using var first = await ReleasedNode.StartAsync(assembly, cluster.Name, key);
        await using var second = await ReleasedNode.StartAsync(assembly, cluster.Name, key, first.Address);
        Assert.Equal("True", await first.DoAsync("set before red"));
        var token = long.Parse(await first.DoAsync("lock job"), CultureInfo.InvariantCulture);

        ConcurrentQueue<string> heard = [];
        GossipNode[] ours = [await StartAsync(cluster, key, first.Address, heard), await StartAsync(cluster, key, first.Address, heard)];
        await using var topic = await ours[0].Topics.SubscribeAsync<Note>("news.*", (note, _, _) => Hear(heard, note), cancellationToken: Token);
        await MeetAsync([first, second], ours);
        await TalkAsync(first, ours, heard);
        await Awaiting.UntilAsync(async () => await ours[0].GetCoordinationStatusAsync(Token) is { Voters.Length: Voters, MissingVoters: 0 });

        var named = Assert.Single((await ours[0].Messages.SendAsync(Target.Node(first.Id), new Version(1, 2), cancellationToken: Token)).Targets);
        Assert.Equal(SendOutcome.NoHandler, named.Outcome);
        Assert.Contains(commit is ReleasedWithStore or ReleasedWithShares ? "upgrade that node" : "System.Version", named.Error, StringComparison.Ordinal);

        await ours[0].Store.SetAsync("during", new Note("both-forms"), cancellationToken: Token);
        Assert.Equal("both-forms", await second.DoAsync("note during"));
        await ours[0].Store.SetAsync("during", "green", cancellationToken: Token);
        Assert.Equal("green", await second.DoAsync("get during"));
        Assert.Null(await ours[0].Locks.TryAcquireAsync("job", cancellationToken: Token));
        await using var held = await ours[1].Locks.AcquireAsync("ours", cancellationToken: Token).InTime();
        Assert.Equal("", await second.DoAsync("lock ours"));

        foreach (var old in new[] { first, second })
        {
            await StartAsync(cluster, key, old.Address, heard);
            Assert.Equal("stopped", await old.DoAsync("stop"));
        }

        await using var next = await ours[0].Locks.AcquireAsync("job", cancellationToken: Token).InTime();
        Assert.True(next.Token > token, $"The token {next.Token} follows {token}.\n{Transport.TestLog.Read()}");
        Assert.True(held.IsHeld, $"The lock of a new node is lost.\n{Transport.TestLog.Read()}");
        Assert.Equal(["red", "green"], (await ours[1].Store.ListAsync("", Token)).Select(static entry => entry.ReadText()));
    }

    [Theory]
    [FullData(Released, false)]
    [FullData(ReleasedWithStore, true)]
    [FullData(ReleasedWithShares, true)]
    [FullData(ReleasedWithNames, true)]
    [FullData(ReleasedWithForms, true)]
    [FullData(ReleasedWithLifelines, true)]
    [FullData(ReleasedWithDrains, true)]
    [FullData(ReleasedWithSingleForms, true)]
    [FullData(ReleasedWithoutBypass, true)]
    [FullData(ReleasedWithCrowdedZones, true)]
    [InlineData(LastReleased, true)]
    public async Task Released_client_that_has_only_joined_answers_in_the_format_it_announced(string commit, bool hasLanes)
    {
        var assembly = await ReleasedSource.BuildAsync(commit);
        await using var cluster = new LocalCluster();
        await using var first = await ReleasedNode.StartAsync(assembly, cluster.Name, "");
        var ours = await StartAsync(cluster, "", first.Address, []);
        await using var client = await ReleasedNode.StartClientAsync(assembly, cluster.Name, "", LocalCluster.Address(ours));
        await Awaiting.UntilAsync(() => ours.Clients.Count == 1);

        Assert.Equal("released: how?", (await ours.Messages.RequestAsync<Question, Answer>(client.Id, new Question("how?"), cancellationToken: Token)).Text);
        Assert.Equal(hasLanes, ours.Messages.Service.ClientPeers.Contains(client.Id));
    }

    /// <summary>Version 0.4 is the control: it reads the MessagePack, whose times are in UTC.</summary>
    [Theory]
    [FullData(ReleasedWithNames, DateTimeKind.Utc)]
    [FullData(ReleasedWithForms, DateTimeKind.Unspecified)]
    [FullData(ReleasedWithLifelines, DateTimeKind.Unspecified)]
    [FullData(ReleasedWithDrains, DateTimeKind.Unspecified)]
    [FullData(ReleasedWithSingleForms, DateTimeKind.Unspecified)]
    [FullData(ReleasedWithoutBypass, DateTimeKind.Unspecified)]
    [FullData(ReleasedWithCrowdedZones, DateTimeKind.Unspecified)]
    [InlineData(LastReleased, DateTimeKind.Unspecified)]
    public async Task Request_and_reply_keep_the_form_of_Orleans_from_0_5_on(string commit, DateTimeKind expected)
    {
        var assembly = await ReleasedSource.BuildAsync(commit);
        await using var cluster = new LocalCluster();
        await using var released = await ReleasedNode.StartAsync(assembly, cluster.Name, "");
        var ours = await StartAsync(cluster, "", released.Address, []);
        await MeetAsync([released], [ours]);
        var visit = new Visit(new DateTime(2020, 2, 3, 4, 5, 6, DateTimeKind.Unspecified));

        var echo = await ours.Messages.RequestAsync<Visit, Visit>(released.Id, visit, cancellationToken: Token);

        Assert.Equal(expected, echo.Time.Kind);
    }

    [Fact]
    [Full]
    public async Task Voters_evict_as_0_3_does_until_its_last_one_has_stopped()
    {
        await using var cluster = new LocalCluster();
        await using var old = await ReleasedNode.StartAsync(await ReleasedSource.BuildAsync(ReleasedWithShares), cluster.Name, "");
        GossipNode[] ours = [await StartAsync(cluster, "", old.Address, []), await StartAsync(cluster, "", old.Address, [])];
        await ours[0].Store.SetAsync("cache/first", "own", new() { TimeToLive = TimeSpan.FromHours(1) }, Token);
        await Awaiting.UntilAsync(async () => await ours[0].GetCoordinationStatusAsync(Token) is { Voters.Length: Voters, MissingVoters: 0 });
        await Awaiting.UntilAsync(() => !ours.Any(static node => EvictionRule.IsKnownToVoters(node.View)));
        Assert.Equal(4, await FillAsync());
        Assert.Equal("none", await old.DoAsync("get cache/first"));

        Assert.Equal("stopped", await old.DoAsync("stop"));
        await Awaiting.UntilAsync(() => ours.All(static node => EvictionRule.IsKnownToVoters(node.View)));
        Assert.Equal(4, (await ours[0].Store.ListAsync("cache/", Token)).Count);
        Assert.Equal(6, await FillAsync());

        async Task<int> FillAsync()
        {
            for (var i = 0; i < 6; i++)
            {
                await ours[0].Store.SetAsync($"cache/{i}", new byte[1_000_000], new() { TimeToLive = TimeSpan.FromHours(1) }, Token);
            }

            return (await ours[1].Store.ListAsync("cache/", Token)).Count;
        }
    }

    /// <summary>The first cluster is the control. They run side by side, because each mostly waits for its list.</summary>
    [Theory]
    [FullData(ReleasedWithNames)]
    [FullData(ReleasedWithForms)]
    [FullData(ReleasedWithLifelines)]
    [FullData(ReleasedWithDrains)]
    [FullData(ReleasedWithSingleForms)]
    [FullData(ReleasedWithoutBypass)]
    [FullData(ReleasedWithCrowdedZones)]
    [InlineData(LastReleased)]
    public async Task Released_and_current_listed_nodes_heal_together_with_their_store(string commit)
    {
        var old = await ReleasedSource.BuildAsync(commit);
        var today = ListedPods.Today;

        await Task.WhenAll(LoseTwoOfThreeAsync(old, old), LoseTwoOfThreeAsync(old, today), LoseTwoOfThreeAsync(today, old));

        static async Task LoseTwoOfThreeAsync(string surviving, string others)
        {
            await using var pods = new ListedPods();
            var first = await pods.ChangeAsync(lost: [], surviving, others, others);
            await Awaiting.UntilAsync(async () => await first[0].DoAsync("set kept red") == "True");
            await Awaiting.UntilAsync(async () => await first[0].DoAsync("voters") == $"{Voters}");
            await Awaiting.UntilAsync(async () => await first[0].DoAsync("set later green") == "True");

            var added = await pods.ChangeAsync(lost: first[1..], others);

            await Awaiting.UntilAsync(async () => await added[0].DoAsync("set after blue") == "True");
            await Awaiting.UntilAsync(async () => await first[0].DoAsync("get after") == "blue");
            Assert.Equal("red", await added[0].DoAsync("get kept"));
        }
    }

    /// <summary>Version 0.10 leaves two votes in one zone. Its nodes and ours must not undo each other's choice.</summary>
    [Fact]
    [Full]
    public async Task Vote_leaves_a_crowded_zone_at_most_once_beside_released_nodes()
    {
        var assembly = await ReleasedSource.BuildAsync(ReleasedWithCrowdedZones);
        await using var cluster = new LocalCluster();
        await using var first = await ReleasedNode.StartInZoneAsync(assembly, cluster.Name, "a");
        await using var second = await ReleasedNode.StartInZoneAsync(assembly, cluster.Name, "a", first.Address);
        var ours = await StartInZoneAsync("b");
        await Awaiting.UntilAsync(async () => await ReadZonesAsync() == "a a b");
        var crowded = (await ours.GetTableStatusAsync(Token)).Epoch;

        await using var third = await ReleasedNode.StartInZoneAsync(assembly, cluster.Name, "c", first.Address);
        await WriteForSomeSecondsAsync(first, "old");
        Assert.InRange((await ours.GetTableStatusAsync(Token)).Epoch, crowded, crowded + 1);

        await StartInZoneAsync("a");
        Assert.Equal("stopped", await first.DoAsync("stop"));
        await Awaiting.UntilAsync(async () => await ReadZonesAsync() == "a b c");
        var spread = (await ours.GetTableStatusAsync(Token)).Epoch;
        await WriteForSomeSecondsAsync(second, "new");
        Assert.Equal(spread, (await ours.GetTableStatusAsync(Token)).Epoch);

        Task<GossipNode> StartInZoneAsync(string zone) => cluster.AddAsync(Options(
            cluster, "", first.Address, options => options.Table = new TableOptions { Founding = TableFounding.Never, Zone = zone }));

        async Task<string> ReadZonesAsync() => string.Join(' ', (await ours.GetTableStatusAsync(Token)).Voters
            .Where(static voter => voter.State == TableVoterState.Serving).Select(static voter => voter.Zone).Order(StringComparer.Ordinal));

        static async Task WriteForSomeSecondsAsync(ReleasedNode writer, string prefix)
        {
            for (var row = 0; row < 5; row++)
            {
                Assert.Equal("True", await writer.DoAsync($"insert {prefix}-{row}"));
                await Task.Delay(TimeSpan.FromSeconds(1), Token);
            }
        }
    }

    [Fact]
    [Full]
    public async Task Released_node_follows_the_fallback_from_UDP() =>
        await NetworkNamespace.RunAsync(typeof(MixedClusterTests), nameof(Behind_a_firewall), argument: await ReleasedSource.BuildAsync(Released));

    internal static async Task Behind_a_firewall()
    {
        var assembly = NetworkNamespace.Enter();
        Environment.SetEnvironmentVariable("GOSSIP_TEST_PROFILE", nameof(GossipProfile.Wan)); // so that it outlasts the stalls of a busy machine
        await using var cluster = new LocalCluster();
        await using var released = await ReleasedNode.StartAsync(assembly, cluster.Name, "");
        ConcurrentQueue<string> heard = [];
        var ours = await StartAsync(cluster, "", released.Address, heard);
        await MeetAsync([released], [ours]);
        await PostAsync("before");

        await NetworkNamespace.FilterAsync("--append INPUT --protocol udp --jump DROP");
        await Awaiting.UntilAsync(async () => await released.DoAsync("streams") == $"{ours.Id}");
        await PostAsync("during");

        await NetworkNamespace.FilterAsync("--flush INPUT");
        await Awaiting.UntilAsync(async () => await released.DoAsync("streams") == "");
        await PostAsync("after");

        // The broadcasts fit the released node's datagrams, and not ours.
        async Task PostAsync(string text)
        {
            var large = text.PadRight(1200, '.');
            await released.DoAsync($"post {ours.Id} {text}");
            await released.DoAsync($"broadcast {large}");
            await Awaiting.UntilAsync(() => heard.Contains(text) && heard.Contains(large));

            var bestEffort = new SendOptions { Delivery = Delivery.BestEffort };
            await ours.Messages.SendAsync(Target.Node(released.Id), new Note($"our-{text}"), bestEffort, Token);
            await ours.Messages.SendAsync(Target.All, new Note($"our-{large}"), bestEffort, Token);
            await Awaiting.UntilAsync(async () => (await released.DoAsync("heard")).Split(' ').Intersect([$"our-{text}", $"our-{large}"]).Count() == 2);
        }
    }

    /// <summary>A client whose only member is a released one, which reads no changes of subscriptions.</summary>
    private static async Task SubscribeAsClientAsync(LocalCluster cluster, string key, ReleasedNode member)
    {
        ConcurrentQueue<string> heard = [];
        await using var client = await GossipNode.StartAsync(
            Options(cluster, key, member.Address, static options => options.Client = true), cancellationToken: Token);
        foreach (var pattern in new[] { "client.*", "client.second.>", "client.third.>" })
        {
            await client.Topics.SubscribeAsync<Note>(pattern, (note, _, _) => Hear(heard, note), cancellationToken: Token);
        }

        foreach (var topic in new[] { "client.first", "client.second.a", "client.third.a" })
        {
            Assert.Equal("True", await member.DoAsync($"publish {topic} {topic}"));
        }

        Assert.Equal(["client.first", "client.second.a", "client.third.a"], heard);

        var patient = new SubscribeOptions { Timeout = TimeSpan.FromMinutes(1) };
        var padding = new string('x', 240); // so that the bytes exceed a page before the member's number of subscriptions is used up
        await Task.WhenAll(
            Enumerable.Range(0, 300).Select(i => client.Topics.SubscribeAsync<Note>($"many.{i}.{padding}", (note, _, _) => Hear(heard, note), patient, Token)));
        Assert.Equal("True", await member.DoAsync($"publish many.299.{padding} covered"));
        Assert.Contains("covered", heard);
    }

    /// <summary>More subscriptions than a released node accepts. One such node is sent the wider patterns, and a later one fetches them.</summary>
    private static async Task SubscribeToManyAsync(string assembly, LocalCluster cluster, string key, ReleasedNode present, GossipNode subscriber)
    {
        ConcurrentQueue<string> heard = [];
        var patient = new SubscribeOptions { Timeout = TimeSpan.FromMinutes(1) };
        await Task.WhenAll(
            Enumerable.Range(0, 3000).Select(i => subscriber.Topics.SubscribeAsync<Note>($"many.{i}", (note, _, _) => Hear(heard, note), patient, Token)));
        Assert.Equal("True", await present.DoAsync("publish many.2999 present"));
        Assert.Equal(["present"], heard);

        await using var late = await ReleasedNode.StartAsync(assembly, cluster.Name, key, LocalCluster.Address(subscriber));
        await Awaiting.UntilAsync(async () => await late.DoAsync("publish many.1500 late") == "True" && heard.Contains("late"));
    }

    /// <summary>A released client is listed by each member that it uses, and gets a message once. Released members cannot list their clients.</summary>
    private static async Task ReachClientAsync(ReleasedNode client, ReleasedNode[] released, GossipNode[] ours)
    {
        await Awaiting.UntilAsync(async () => await client.DoAsync($"ask {ours[1].Id} how?") == "ours:-how?");
        await Awaiting.UntilAsync(() => ours.All(node => node.Clients.Any(each => each.Id == client.Id)));

        var sent = await ours[1].Messages.SendAsync(Target.Clients, new Note("to-clients"), new SendOptions { Timeout = Awaiting.Silence }, Token);
        Assert.Equal([client.Id], sent.Targets.Where(static target => target.Succeeded).Select(static target => target.Target.Id));
        Assert.Equal(
            released.Select(static node => node.Id).Order(),
            sent.Targets.Where(static target => target.Outcome == SendOutcome.NoHandler).Select(static target => target.Target.Id));
        Assert.Equal("to-clients", await client.DoAsync("heard"));
    }

    private static async Task MeetAsync(ReleasedNode[] released, GossipNode[] ours)
    {
        string[] all = [.. released.Select(node => $"{node.Id}:{ReleasedTag}"), .. ours.Select(node => $"{node.Id}:{OurTag}")];
        foreach (var node in released)
        {
            await Awaiting.UntilAsync(async () => (await node.DoAsync("see")).Split(' ').Order().SequenceEqual(all.Order()));
        }

        foreach (var node in ours)
        {
            await Awaiting.UntilAsync(
                () => node.View.InState(MemberState.Alive).Select(member => $"{member.Id}:{string.Join(',', member.Tags)}").Order().SequenceEqual(all.Order()));
        }
    }

    private static async Task TalkAsync(ReleasedNode released, GossipNode[] ours, ConcurrentQueue<string> heard)
    {
        var sent = await ours[0].Messages.SendAsync(Target.Tag(ReleasedTag), new Note("by-tag"), cancellationToken: Token);
        Assert.True(sent is { Succeeded: true, Targets.Length: 2 }, sent.ToString());
        Assert.Contains("by-tag", await released.DoAsync("heard"), StringComparison.Ordinal);
        await released.DoAsync($"send {OurTag} back-by-tag");
        await Awaiting.UntilAsync(() => heard.Count(text => text == "back-by-tag") == ours.Length);

        Assert.Equal(
            "released: how?",
            (await ours[1].Messages.RequestAsync<Question, Answer>(released.Id, new Question("how?"), cancellationToken: Token)).Text);
        Assert.Equal("ours:-how?", await released.DoAsync($"ask {ours[1].Id} how?"));

        Assert.True((await ours[1].Topics.PublishAsync("news.today", new Note("published"), cancellationToken: Token)).Succeeded);
        Assert.Contains("published", await released.DoAsync("heard"), StringComparison.Ordinal);
        var unregistered = await ours[1].Topics.PublishAsync("news.today", "text", Token); // reaches the released subscription, which wants a Note
        Assert.Contains(
            $"type {MessageTypeNumber.Unregistered}", unregistered.Targets.Single(target => target.Target.Id == released.Id).Error, StringComparison.Ordinal);
        Assert.Equal("True", await released.DoAsync("publish news.today back-published"));
        await Awaiting.UntilAsync(() => heard.Contains("back-published"));
    }

    /// <summary>Of four nodes three vote, so there are voters of both kinds.</summary>
    private static async Task VoteAsync(ReleasedNode[] released, GossipNode[] ours)
    {
        await Awaiting.UntilAsync(async () => (await ours[0].GetTableStatusAsync(Token)).Acceptors.Length == Voters);
        Assert.Equal("True", await released[1].DoAsync("insert released"));
        Assert.True(await ours[1].Table.InsertRowAsync("ours", new byte[] { 1 }, (await ours[1].Table.ReadAllAsync(Token)).Version, cancellationToken: Token));
        Assert.Equal("ours released", await released[0].DoAsync("keys"));
        Assert.Equal(["ours", "released"], (await ours[0].Table.ReadAllAsync(Token)).Rows.Select(row => row.Key));
    }

    /// <summary>
    /// Only nodes of this version vote on the lock store. Released ones see its row in the table, and nothing else. When they clear the table, the
    /// voters restore the row.
    /// </summary>
    private static async Task LockAsync(ReleasedNode released, GossipNode[] ours)
    {
        var first = await CoordinationNodes.LockAsync(ours[0]);
        var waiting = CoordinationNodes.LockAsync(ours[1]);
        await first.ReleaseAsync();
        Assert.True((await waiting).Token > first.Token);
        Assert.Subset(
            ours.Select(static node => node.Id).ToHashSet(),
            (await ours[0].GetCoordinationStatusAsync(Token))!.Acceptors.Select(static voter => voter.Node).ToHashSet());
        Assert.Equal("gossip.coordination ours released", await released.DoAsync("keys"));
        Assert.Equal("cleared", await released.DoAsync("clear"));
        await Awaiting.UntilAsync(async () => await released.DoAsync("keys") == "gossip.coordination");
    }

    private static async Task<GossipNode> StartAsync(LocalCluster cluster, string key, string seed, ConcurrentQueue<string> heard)
    {
        var node = await cluster.AddAsync(Options(cluster, key, seed, static options =>
        {
            options.Tags.Add(OurTag);
            options.Table = new TableOptions { Founding = TableFounding.Never };
        }));
        node.Messages.Handle<Note>((note, _, _) => Hear(heard, note));
        node.Messages.HandleRequest<Question, Answer>(static (question, _, _) => ValueTask.FromResult(new Answer("ours:-" + question.Text)));
        return node;
    }

    private static GossipOptions Options(LocalCluster cluster, string key, string seed, Action<GossipOptions> configure) => cluster.Options(options =>
    {
        options.Seeds.Add(seed);
        options.MessageTypes.AddCodec(new Messaging.StandInForOrleans()); // so that our nodes write both forms, as silos do
        options.MessageTypes.Register<Note>(300);
        options.MessageTypes.Register<Question>(301);
        options.MessageTypes.Register<Answer>(302);
        options.MessageTypes.Register<Visit>(303);
        if (key.Length > 0)
        {
            options.EncryptionKeys.Add(key);
        }

        configure(options);
        options.Table?.OperationTimeout = Awaiting.Silence;
    });

    private static ValueTask Hear(ConcurrentQueue<string> heard, Note note)
    {
        heard.Enqueue(note.Text);
        return default;
    }
}
