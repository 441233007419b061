using Gossip;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Everyday.Bench.Sides;

/// <summary>A node with a key, and otherwise with its defaults.</summary>
internal sealed class GossipSide : Side
{
    /// <summary>90 % of the store, in bytes as its limit counts them.</summary>
    public const int FullBytes = 64 * 1024 * 1024 / 10 * 9;

    private const int Note = 128, Question = 129, Posted = 130;

    private GossipNode _node = null!;

    /// <summary>Collects for as long as the process runs.</summary>
    public MeterProvider? Meters { get; private set; }

    public static MeterProvider CollectMetrics() => Sdk.CreateMeterProviderBuilder().AddMeter("Gossip").AddInMemoryExporter(new List<Metric>()).Build();

    public override async Task StartAsync(AgentSettings settings)
    {
        var options = new GossipOptions { BindAddress = $"127.0.0.1:{settings.Ports[settings.Number]}", EncryptionKeys = { settings.Key } };
        options.Tags.Add(settings.Number == 1 ? "worker" : "other");
        options.Table = settings.Home.Length == 0 ? null : new TableOptions { DataDirectory = Path.Combine(settings.Home, $"{settings.Number}") };
        foreach (var port in settings.Ports)
        {
            options.Seeds.Add($"127.0.0.1:{port}");
        }

        Meters = settings.System != SystemName.GossipWithoutMetrics ? CollectMetrics() : null;
        _node = await GossipNode.StartAsync(options);
        await _node.WaitForMembersAsync(settings.Ports.Length);
        await (options.Table is not null ? FillStoreAsync(settings) : settings.Number > 0 ? ReceiveAsync(settings.Number) : Task.CompletedTask);
    }

    public async Task StopAsync() => await _node.DisposeAsync();

    public override Call Prepare(Work work)
    {
        var (topics, messages, body) = (_node.Topics, _node.Messages, MessagePayload.FromBytes(Body));
        var (worker, bestEffort) = (_node.View.WithTag("worker").First().Id, new SendOptions { Delivery = Delivery.BestEffort });
        return work switch
        {
            Work.Publish => async _ => (await topics.PublishAsync(One, Note, body)).Succeeded,
            Work.PublishToFour => async _ => (await topics.PublishAsync(Four, Note, body)).Succeeded,
            Work.PublishToThree => async _ => (await topics.PublishAsync(Three, Note, body)).Succeeded,
            Work.PublishToGroup => async _ => (await topics.PublishAsync(Grouped, Note, body)).Succeeded,
            Work.PublishBestEffort => async _ => (await topics.PublishAsync(One, Note, body, bestEffort)).Succeeded,
            Work.PublishRecord => async _ => (await topics.PublishAsync(Typed, Record)).Succeeded,
            Work.Send => async _ => (await messages.SendAsync(Target.Tag("worker"), Note, body)).Succeeded,
            Work.SendRecord => async _ => (await messages.SendAsync(Target.Tag("worker"), Record)).Succeeded,
            Work.Post => PostAsync,
            Work.Request => async _ => (await messages.RequestAsync(worker, Question, body)).Size == Body.Length && Count(),
            Work.RequestRecord => async _ => (await messages.RequestAsync<Order, Order>(worker, Record)).Id == Record.Id && Count(),
            Work.Set => async turn => await _node.Store.SetAsync(Key(turn), Value) is not null && Count(),
            Work.Get => async turn => await _node.Store.GetAsync(Key(turn)) is not null && Count(),
            _ => throw new ArgumentOutOfRangeException(nameof(work)),
        };

        // When the queue is full, an awaited message waits for room.
        async ValueTask<bool> PostAsync(int turn) =>
            messages.TryPost(worker, Posted, body) || (await messages.SendAsync(Target.Node(worker), Posted, body)).Succeeded;
    }

    private async Task FillStoreAsync(AgentSettings settings)
    {
        if (await _node.Store.GetAsync(Keys[^1]) is not null || settings.Number > 0)
        {
            return;
        }

        await Task.WhenAll(Keys.Select(key => _node.Store.SetAsync(key, Value)));
        while ((await _node.GetCoordinationStatusAsync())?.Voters.Count(static voter => voter.State == TableVoterState.Serving) != settings.Ports.Length)
        {
            await Task.Delay(100);
        }

        // Entries as small as reminders, which cost the most memory for their size. No share may fill the store alone. Some lie between the measured keys.
        const int EntryBytes = 175, Overhead = 48;
        var count = settings.System == SystemName.GossipFull ? (FullBytes - (Keys.Length * (Overhead + Keys[^1].Length + Value.Length))) / EntryBytes : 0;
        var store = _node.Store.Unrestricted;
        await Parallel.ForEachAsync(Enumerable.Range(0, count).Chunk(StoreTransaction.MaxCount), async (numbers, token) => await store.CommitAsync(
            changes => Array.ForEach(numbers, number =>
            {
                var key = $"{((number % 4) switch { 0 => Key(number / 4), 1 => "orleans/state", _ => "orleans/reminders" })}/{number:D64}";
                changes.Set(key, Value[..(EntryBytes - Overhead - key.Length)]);
            }),
            token));
    }

    private async Task ReceiveAsync(int number)
    {
        await _node.Topics.SubscribeAsync(PatternOf(Four), (_, _) => Handled());
        if (number <= 3)
        {
            await _node.Topics.SubscribeAsync(PatternOf(Three), (_, _) => Handled());
        }

        if (number > 1)
        {
            return;
        }

        _node.Messages.Handle(Note, (_, _) => Handled());
        _node.Messages.Handle<Order>((_, _, _) => Handled());
        _node.Messages.HandleInline(Posted, (_, _) => Count());
        _node.Messages.HandleRequest(Question, static (_, _) => new(MessagePayload.FromBytes(Body)));
        _node.Messages.HandleRequest<Order, Order>(static (order, _, _) => new(order));
        await _node.Topics.SubscribeAsync(PatternOf(One), (_, _) => Handled());
        await _node.Topics.SubscribeAsync(PatternOf(Grouped), (_, _) => Handled(), new SubscribeOptions { QueueGroup = "workers" });
        await _node.Topics.SubscribeAsync<Order>(PatternOf(Typed), (_, _, _) => Handled());
    }

    private ValueTask Handled()
    {
        Count();
        return default;
    }
}
