using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Gossip.Messaging;
using Gossip.Testing;
using Gossip.Tests.Performance;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Node.Diagnostics;

/// <summary>Tests the metrics (<c>GossipMetrics</c>) and the traces of running nodes.</summary>
[Collection(MeasuredAlone.Name)] // a listener changes how all nodes of the process send and handle
[Real]
public sealed partial class DiagnosticsTests
{
    private const int TextType = 300;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Meter_counts_members_messages_and_frames()
    {
        await using var first = await StartAsync();
        await using var second = await StartAsync(first);
        using var handler = second.Messages.Handle(TextType, (_, _) => ValueTask.CompletedTask);
        var result = await first.Messages.SendAsync(Target.Node(second.Id), TextType, MessagePayload.FromText("hello"), cancellationToken: Cancellation);
        Assert.True(result.Succeeded, string.Join(", ", result.Targets));

        var values = Observe(first);
        Assert.Equal(2, values["gossip.members"]);
        Assert.Equal(1, values["gossip.messages.sent"]);
        Assert.True(values["gossip.frames.sent"] > 0);
        await Awaiting.UntilAsync(() => Observe(second)["gossip.messages.received"] > 0); // the handler can answer before the reading thread counts
        Assert.Equal(1, Observe(second)["gossip.messages.received"]);
    }

    [Fact]
    public async Task Requests_of_the_library_are_not_counted_as_messages()
    {
        await using var first = await StartAsync();
        await using var second = await StartAsync(first);
        Assert.NotNull(await first.GetActivityAsync(second.Id, Cancellation));
        Assert.Equal(0, Observe(first)["gossip.messages.sent"]);
        Assert.Equal(0, Observe(second)["gossip.messages.received"]);
    }

    [Fact]
    public async Task Waiting_messages_are_shown_by_type()
    {
        await using var first = await StartAsync();
        await using var second = await StartAsync(first);
        var isOpen = new TaskCompletionSource();
        using var slow = second.Messages.Handle(TextType, (_, _) => new ValueTask(isOpen.Task), new HandlerOptions { MaxConcurrency = 1 });
        using var idle = second.Messages.Handle(TextType + 1, static (_, _) => default);
        var sent = Enumerable.Range(0, 3)
            .Select(_ => first.Messages.SendAsync(Target.Node(second.Id), TextType, MessagePayload.Empty, cancellationToken: Cancellation).AsTask())
            .ToArray();
        await Awaiting.UntilAsync(() => Observe(second)["gossip.handlers.waiting 300"] == 2);
        Assert.Equal(0, Observe(second)["gossip.handlers.waiting 301"]);
        isOpen.SetResult();
        Assert.All(await Task.WhenAll(sent), static result => Assert.True(result.Succeeded));
    }

    [Fact]
    public async Task Meter_counts_publications_and_subscriptions()
    {
        await using var first = await StartAsync();
        await using var second = await StartAsync(first);
        await using var subscription = await second.Topics.SubscribeAsync("t", (_, _) => default, cancellationToken: Cancellation);
        Assert.True((await first.Topics.PublishAsync("t", TextType, MessagePayload.Empty, cancellationToken: Cancellation)).Succeeded);
        var (publisher, subscriber) = (Observe(first), Observe(second));
        Assert.Equal((1, 0, 1), (publisher["gossip.topics.published"], publisher["gossip.topics.subscriptions"], publisher["gossip.topics.known"]));
        Assert.Equal((1, 1, 0), (subscriber["gossip.topics.delivered"], subscriber["gossip.topics.subscriptions"], subscriber["gossip.topics.failovers"]));
    }

    [Fact]
    public async Task Publications_in_inboxes_are_shown_by_pattern()
    {
        await using var node = await StartAsync();
        await using var inbox = await node.Topics.OpenInboxAsync("orders.*", cancellationToken: Cancellation);
        await using var handled = await node.Topics.SubscribeAsync("orders.eu", static (_, _) => default, cancellationToken: Cancellation);
        Assert.True((await node.Topics.PublishAsync("orders.eu", TextType, MessagePayload.Empty, cancellationToken: Cancellation)).Succeeded);
        Assert.True((await node.Topics.PublishAsync("orders.us", TextType, MessagePayload.Empty, cancellationToken: Cancellation)).Succeeded);

        var values = Observe(node);
        Assert.Equal((2, 2), (values["gossip.topics.waiting"], values["gossip.topics.waiting orders.*"]));
        await inbox.DisposeAsync();
        Assert.DoesNotContain("gossip.topics.waiting", Observe(node));
    }

    [Fact]
    public async Task Meter_counts_sealed_opened_and_refused_packets()
    {
        var key = GossipKeys.Generate();
        await using var first = await StartAsync(key: key);
        await using var second = await StartAsync(first, key);
        await using var stranger = await StartAsync();
        await stranger.JoinAsync([first.View.Local.Address.ToString()], Cancellation);

        var values = Observe(first);
        Assert.True(values["gossip.seal.sealed"] > 0);
        Assert.True(values["gossip.seal.opened"] > 0);
        Assert.True(values["gossip.seal.refused"] > 0);
        Assert.Equal(0, Observe(second)["gossip.seal.refused"]);
    }

    [Fact]
    public async Task Every_metric_is_documented_with_its_meaning_and_unit()
    {
        var metrics = new ConcurrentDictionary<string, Instrument>(); // nodes of other tests start meanwhile
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, _) =>
            {
                if (instrument.Meter.Name == "Gossip")
                {
                    metrics[instrument.Name] = instrument;
                }
            },
        };
        listener.Start();
        await using var cluster = await LocalCluster.StartAsync(1); // some instruments appear at the start

        var page = RepositoryFile.Read("docs", "operations", "monitoring.md");
        var named = page.Split("what their names say:\n\n")[1].Split("\n\n")[0].Split('`').Where(static (_, index) => index % 2 == 1);
        var explained = RepositoryFile.ReadTable("docs/operations/monitoring.md", "| Metric | Meaning |")
            .ToDictionary(static cells => cells[0].Trim('`'), static cells => cells[1]);
        Assert.Equal(metrics.Keys.Order(StringComparer.Ordinal), named.Concat(explained.Keys).Order(StringComparer.Ordinal));
        Assert.All(explained, row => Assert.Equal(metrics[row.Key].Description!.TrimEnd('.'), row.Value));
        Assert.All(metrics.Values, static metric => Assert.NotEmpty(metric.Description!));
        Assert.All(metrics.Values, static metric =>
            Assert.Equal(metric.Name.Split('.')[^1] is "duration" or "age" || metric.Name == "gossip.locks.waited", metric.Unit == "s"));
        Assert.All(
            metrics.Values,
            static metric => Assert.Equal(
                metric.Name.EndsWith(".bytes", StringComparison.Ordinal) || metric.Name.EndsWith(".size", StringComparison.Ordinal),
                metric.Unit == "By"));
    }

    [Fact]
    public async Task Messages_are_measured_by_type_topic_and_error()
    {
        var measured = new ConcurrentQueue<string>();
        using var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument.Meter.Name == "Gossip" && instrument.Name.StartsWith("messaging.", StringComparison.Ordinal))
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        string[] nodes = [];
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) =>
        {
            var labels = tags.ToArray().ToDictionary(static tag => tag.Key, static tag => (string?)tag.Value);
            if (nodes.Contains(labels["gossip.node"]) && value > 0)
            {
                var text = $"{instrument.Name.Split('.')[1]} {labels["messaging.operation.type"]} {labels["messaging.operation.name"]} "
                    + $"{labels["gossip.message.type"]} {labels.GetValueOrDefault("messaging.destination.name")} {labels.GetValueOrDefault("error.type")}";
                measured.Enqueue(text.TrimEnd());
            }
        });
        listener.Start();
        await using var first = await StartAsync();
        await using var second = await StartAsync(first);
        nodes = [first.View.Local.Name, second.View.Local.Name];
        using var handler = second.Messages.Handle(TextType, static (_, _) => ValueTask.CompletedTask);
        using var failing = second.Messages.HandleRequest(TextType, static (_, _) => throw new FormatException("no figure"));
        await using var subscription = await second.Topics.SubscribeAsync("orders.*", static (_, _) => default, cancellationToken: Cancellation);

        await first.Messages.SendAsync(Target.Node(second.Id), TextType, MessagePayload.Empty, cancellationToken: Cancellation);
        await Assert.ThrowsAsync<RemoteHandlerException>(
            () => first.Messages.RequestAsync(second.Id, TextType, MessagePayload.Empty, cancellationToken: Cancellation));
        await first.Topics.PublishAsync("orders.eu", TextType, MessagePayload.Empty, cancellationToken: Cancellation);

        await Awaiting.UntilAsync(() => measured.Count >= 6);
        Assert.Equal(
            [
                "client send publish 300 orders.eu", "client send request 300  Gossip.RemoteHandlerException", "client send send 300",
                "process process handle 300", "process process handle 300  Failed", "process process handle 300 orders.eu",
            ],
            measured.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Labels_are_bounded()
    {
        var labels = new LabelSet<int>(static number => $"type {number}");
        Assert.Equal("type 7", labels.GetLabel(7));
        var distinct = Enumerable.Range(0, 10 * LabelSet<int>.Max).Select(labels.GetLabel).Distinct().ToArray();
        Assert.Equal(LabelSet<int>.Max + 1, distinct.Length);
        Assert.Contains(LabelSet<int>.Other, distinct);
        Assert.Equal("type 7", labels.GetLabel(7));
    }

    [Fact]
    public async Task Meter_shows_the_table_the_locks_and_probes()
    {
        await using var cluster = await GossipTestCluster.StartAsync("a", "b", "c");
        await cluster.RunAsync(cluster["a"].Locks.AcquireAsync("import", cancellationToken: Cancellation), Cancellation);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30), Cancellation);
        var values = Observe(cluster["a"]);
        Assert.Equal((2, 6, 1), (values["gossip.table.majority"], values["gossip.table.voters"], values["gossip.locks.held"]));
        Assert.True(values["gossip.locks.renewals"] > 0);
        Assert.True(values["gossip.table.size"] > 0);
        Assert.True(values["gossip.probes.sent"] > 0);
        Assert.Equal(0, values["gossip.probes.failed"]);
        Assert.True(cluster.Nodes.Values.Sum(node => Observe(node)["gossip.table.elections"]) >= 2); // at least one for the table, and one for locks
    }

    [Fact]
    public async Task Meter_counts_the_voters_that_do_not_serve()
    {
        await using var cluster = await GossipTestCluster.StartAsync("a", "b", "c");
        await cluster.RunAsync(cluster["a"].Store.IncrementAsync("count", 1, cancellationToken: Cancellation), Cancellation);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10), Cancellation);
        Assert.Equal(0, Missing());

        cluster.Cut("c");

        await cluster.UntilAsync(() => Missing() == 2, cancellationToken: Cancellation); // one in each register

        long Missing() => Observe(cluster["a"], only: "gossip.table.voters.missing").Single().Value;
    }

    private static async Task<GossipNode> StartAsync(GossipNode? seed = null, string? key = null)
    {
        var options = new GossipOptions { BindAddress = "127.0.0.1:0", Profile = GossipProfile.Local };
        if (key is not null)
        {
            options.EncryptionKeys.Add(key);
        }

        if (seed is not null)
        {
            options.Seeds.Add(seed.View.Local.Address.ToString());
        }

        var node = await GossipNode.StartAsync(options, cancellationToken: Cancellation);
        if (seed is not null)
        {
            await foreach (var change in seed.WatchAsync(Cancellation))
            {
                if (change.View.Find(node.Id) is { State: MemberState.Alive })
                {
                    break;
                }
            }
        }

        return node;
    }

    /// <summary>The sum of each instrument over its tags, and by message type or topic, of one node only: other tests run nodes of their own.</summary>
    private static Dictionary<string, long> Observe(GossipNode node, string? only = null)
    {
        var values = new Dictionary<string, long>();
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Meter.Name == "Gossip" && (only is null || instrument.Name == only))
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) =>
        {
            var labels = tags.ToArray().ToDictionary(static tag => tag.Key, static tag => tag.Value as string);
            if (labels["gossip.node"] == node.View.Local.Name)
            {
                values[instrument.Name] = values.GetValueOrDefault(instrument.Name) + value;
                if ((labels.GetValueOrDefault("gossip.message.type") ?? labels.GetValueOrDefault("messaging.destination.name")) is { } label)
                {
                    values[$"{instrument.Name} {label}"] = value;
                }
            }
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }
}
