using System.Collections.Concurrent;
using Gossip.Messaging;
using Gossip.Testing;
using Gossip.Tests.Hostile;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Messaging;

/// <summary>Tests messages to <see cref="Target.Clients"/>.</summary>
[Virtual]
public sealed class ClientFanOutTests
{
    private const int Note = MessageTypeNumber.FirstUser;

    private static readonly string[] Members = ["a", "b", "c"];

    /// <summary>The clock of a test cluster runs on while work waits for the thread pool, so a short timeout would depend on the machine.</summary>
    private static readonly SendOptions Patient = new() { Timeout = TimeSpan.FromMinutes(5) };

    private readonly ConcurrentQueue<(NodeId Client, MessageContext Message)> _heard = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Delivery.Reliable, SendOutcome.Handled)]
    [InlineData(Delivery.BestEffort, SendOutcome.Sent)]
    public async Task Client_of_several_members_gets_the_message_once_from_any_node(Delivery delivery, SendOutcome outcome)
    {
        await using var cluster = await MemoryNodes.StartAsync(Members);
        GossipNode[] clients = [await AddClientAsync(cluster, "x", Members), await AddClientAsync(cluster, "y", "b"), await AddClientAsync(cluster, "z", "c")];
        Array.ForEach(Members, name => Hear(cluster[name]));
        var options = Patient with { Delivery = delivery, Headers = new Dictionary<string, string> { ["kind"] = "news" } };

        foreach (var sender in Members.Append("x").Select(name => cluster[name]))
        {
            _heard.Clear();
            var others = clients.Where(client => client != sender).Select(static client => client.Instance).OrderBy(static client => client.Id).ToArray();
            var result = await SendAsync(cluster, sender, options);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1), Token);

            Assert.Equal(others.Select(client => new TargetResult(client, outcome, null)), result.Targets);
            Assert.Equal(others.Select(static client => client.Id), _heard.Select(static heard => heard.Client).Order());
            Assert.All(
                _heard,
                heard => Assert.Equal(("hello", "news", delivery), (heard.Message.ReadText(), heard.Message.Headers["kind"], heard.Message.Delivery)));
        }
    }

    [Fact]
    public async Task Result_has_the_outcome_of_each_client()
    {
        await using var cluster = await MemoryNodes.StartAsync(Members);
        Assert.True((await SendAsync(cluster, cluster["a"])).IsEmpty);
        var deaf = await cluster.AddAsync("deaf", options => ClientDirectoryTests.OnlySeed(options, cluster["b"]), Token);
        var failing = await cluster.AddAsync("failing", options => ClientDirectoryTests.OnlySeed(options, cluster["b"]), Token);
        var slow = await cluster.AddAsync("slow", options => ClientDirectoryTests.OnlySeed(options, cluster["b"]), Token);
        failing.Messages.Handle(Note, static (_, _) => throw new InvalidOperationException("no " + new string('ü', 1000)));
        slow.Messages.Handle(Note, async (_, token) => await Task.Delay(Patient.Timeout * 1.2, cluster.Time, token));
        var good = await AddClientAsync(cluster, "good", "b");

        foreach (var sender in Members)
        {
            var results = (await SendAsync(cluster, cluster[sender])).Targets.ToDictionary(static target => target.Target.Id);
            Assert.Equal(
                [SendOutcome.NoHandler, SendOutcome.Failed, SendOutcome.TimedOut, SendOutcome.Handled],
                new[] { deaf, failing, slow, good }.Select(client => results[client.Id].Outcome));
            Assert.Contains("no ü", results[failing.Id].Error, StringComparison.Ordinal);
        }

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30), Token);
        Assert.Equal(4, cluster["b"].Clients.Count); // a slow handler does not remove a client
    }

    [Fact]
    public async Task Member_that_does_not_answer_is_in_the_result()
    {
        await using var cluster = await MemoryNodes.StartAsync(Members);
        var client = await AddClientAsync(cluster, "x", "b");
        cluster.Cut("c");
        await cluster.UntilAsync(() => cluster["c"].Clients.Count == 0, cancellationToken: Token);

        var result = await SendAsync(cluster, cluster["a"], new SendOptions { Timeout = TimeSpan.FromMinutes(1) });

        Assert.Equal(client.Instance, Assert.Single(result.Targets, static target => target.Succeeded).Target);
        var failure = Assert.Single(result.Targets, static target => !target.Succeeded);
        Assert.Equal(cluster["c"].Instance, failure.Target);
        Assert.Contains("did not list its clients", failure.Error, StringComparison.Ordinal);
        Assert.Single(_heard);
    }

    [Fact]
    public async Task Vanished_client_is_forgotten_by_all_members()
    {
        await using var cluster = await MemoryNodes.StartAsync(Members);
        var client = await AddClientAsync(cluster, "x", Members);
        client.Messages.Handle(Note + 2, async (_, token) => await Task.Delay(TimeSpan.FromSeconds(6), cluster.Time, token));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2), Token); // the client has chosen its contact
        await ClientDirectoryTests.SilenceAsync(cluster, client);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30), Token);

        for (var left = Members.Length - 1; left > 0; left--) // its contact has noticed the silence by itself
        {
            Assert.Equal(left, Members.Sum(name => cluster[name].Clients.Count));
            var result = await cluster.RunAsync(cluster["a"].Messages.SendAsync(Target.Clients, Note + 2, MessagePayload.Empty, Token).AsTask(), Token);
            Assert.Equal(SendOutcome.TimedOut, Assert.Single(result.Targets).Outcome);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(20), Token);
        }

        Assert.All(Members, name => Assert.Empty(cluster[name].Clients));
    }

    [Fact]
    public async Task Waiting_for_clients_does_not_delay_other_requests_of_the_library()
    {
        await using var cluster = await MemoryNodes.StartAsync("a", "b");
        var client = await cluster.AddAsync("x", options => ClientDirectoryTests.OnlySeed(options, cluster["b"]), Token);
        var (release, waiting) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), 0);
        client.Messages.Handle(Note, async (_, token) =>
        {
            Interlocked.Increment(ref waiting);
            await release.Task.WaitAsync(token);
        });
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2), Token); // the client has chosen its contact
        var forwarder = cluster["a"].Context.ClientDirectory.List(polling: true).IsEmpty ? "b" : "a";
        var sender = cluster[forwarder == "a" ? "b" : "a"];

        var sends = Task.WhenAll(
            Enumerable.Range(0, 2 * ClientForwarder.Concurrency)
                .Select(_ => sender.Messages.SendAsync(Target.Clients, Note, MessagePayload.Empty, Patient, Token).AsTask()));
        await cluster.UntilAsync(() => Volatile.Read(ref waiting) >= ClientForwarder.Concurrency, cancellationToken: Token);
        Assert.NotNull(await cluster.RunAsync(sender.GetActivityAsync(cluster.IdOf(forwarder), Token), Token));

        release.SetResult();
        Assert.All(await cluster.RunAsync(sends, Token), static result => Assert.True(result.Succeeded, result.ToString()));
    }

    [Fact]
    [Real]
    public async Task Large_message_reaches_a_client_over_sockets()
    {
        var key = GossipKeys.Generate();
        await using var cluster = new LocalCluster(options => options.EncryptionKeys.Add(key));
        await cluster.FormAsync(2);
        var client = await cluster.AddAsync(static options => options.Client = true);
        Hear(client);
        await Awaiting.UntilAsync(() => cluster[0].Clients.Count == 1);
        var bytes = new byte[GossipMessaging.MaxMessageSize + 1];
        new Random(1).NextBytes(bytes);

        foreach (var sender in new[] { cluster[0], cluster[1] })
        {
            var result = await sender.Messages.SendAsync(
                Target.Clients, Note, MessagePayload.FromBytes(bytes), new SendOptions { Timeout = TimeSpan.FromMinutes(1), MayCompress = false }, Token);
            Assert.True(result.Succeeded, result.ToString());
        }

        Assert.Equal([true, true], _heard.Select(heard => heard.Message.ReadBytes().Span.SequenceEqual(bytes)));
    }

    [Fact]
    public async Task Member_forwards_neither_reserved_types_nor_to_members()
    {
        await using var cluster = await MemoryNodes.StartAsync(Members);
        var client = await AddClientAsync(cluster, "x", "b");
        Hear(cluster["c"]);
        var valid = new ClientMessage(
            [client.Instance], Note, (int)PayloadKind.Bytes, default, Patient.Timeout, Delivery.Reliable, QueueFullMode.Wait, MayCompress: false);

        Assert.Equal(SendOutcome.Failed, await ForwardAsync(valid with { Type = MessageTypeNumber.Publication }));
        Assert.Equal(SendOutcome.Failed, await ForwardAsync(valid with { Timeout = TimeSpan.FromDays(1) }));
        Assert.Equal(SendOutcome.Handled, await ForwardAsync(valid with { Clients = [cluster["c"].Instance] }));
        Assert.Empty(_heard);
        Assert.Equal(SendOutcome.Handled, await ForwardAsync(valid with { Clients = [client.Instance, client.Instance] }));
        Assert.Single(_heard);

        async Task<SendOutcome> ForwardAsync(ClientMessage message) => (await cluster.RunAsync(
            cluster["a"].Messages.Service.SendLibraryRequestAsync(
                cluster.IdOf("b"), ClientMessage.RequestType, MessagePayload.FromBytes(message.Encode()), Patient.Timeout, Token),
            Token)).Answer.Outcome;
    }

    [Fact]
    public void Parsers_read_or_refuse_any_bytes() => Fuzz.Run("clients", [.. Samples().Select(static sample => sample.Bytes)], 4096, 128, static input =>
    {
        ClientList.TryRead(input, out _);
        ClientOutcomes.TryRead(input, out _);
        Assert.True(!ClientMessage.TryRead(input, out var message) || message.Type >= MessageTypeNumber.FirstLibrary);
    });

    [Fact]
    public async Task Requests_and_other_targets_refuse_the_target()
    {
        await using var cluster = await MemoryNodes.StartAsync("a");
        var messages = cluster["a"].Messages;

        await Assert.ThrowsAsync<NotSupportedException>(() => messages.RequestAsync(Target.Clients, Note, MessagePayload.Empty, Token));
        await Assert.ThrowsAsync<NotSupportedException>(
            async () => await messages.RequestEachAsync(Target.Clients, Note, MessagePayload.Empty, cancellationToken: Token).ToArrayAsync(Token));
        await Assert.ThrowsAsync<NotSupportedException>(async () => await messages.SendAsync(Target.Random(Target.Clients), Note, MessagePayload.Empty, Token));
    }

    /// <summary>Encodes each format with all its fields.</summary>
    internal static (string Message, byte[] Bytes)[] Samples()
    {
        var client = GoldenPackets.A;
        return
        [
            (nameof(ClientList), WireEncoding.Encode(new ClientList([client], [client]), ClientList.Write)),
            (nameof(ClientMessage),
                new ClientMessage([client], Note, 1, new byte[1], TimeSpan.FromSeconds(1), Delivery.Reliable, QueueFullMode.Fail, MayCompress: true).Encode()),
            (nameof(ClientOutcomes), WireEncoding.Encode(new ClientOutcomes([new ClientOutcome(client, SendOutcome.Failed, "no")]), ClientOutcomes.Write)),
        ];
    }

    private static Task<SendResult> SendAsync(GossipTestCluster cluster, GossipNode sender, SendOptions? options = null) =>
        cluster.RunAsync(sender.Messages.SendAsync(Target.Clients, Note, MessagePayload.FromText("hello"), options ?? Patient, Token).AsTask(), Token);

    /// <summary>Adds a client that joins through the first of some members, and sends to each of them.</summary>
    private async Task<GossipNode> AddClientAsync(GossipTestCluster cluster, string name, params string[] members)
    {
        var client = await cluster.AddAsync(name, options => ClientDirectoryTests.OnlySeed(options, cluster[members[0]]), Token);
        Hear(client);
        await cluster.RunAsync(client.Messages.SendAsync(Target.Nodes(members.Select(cluster.IdOf)), Note + 1, MessagePayload.Empty, Token).AsTask(), Token);
        await cluster.UntilAsync(() => members.All(member => cluster[member].Clients.Any(each => each.Id == client.Id)), cancellationToken: Token);
        return client;
    }

    private void Hear(GossipNode node) => node.Messages.Handle(Note, (message, _) =>
    {
        _heard.Enqueue((node.Id, message));
        return default;
    });
}
