using Gossip;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Everyday.Bench.Sides;

/// <summary>A node with a key, and otherwise with its defaults.</summary>
internal sealed class GossipSide : Side
{
    private const int Note = 128, Question = 129, Posted = 130, OrderType = 131;

    private GossipNode _node = null!;

    /// <summary>Collects for as long as the process runs.</summary>
    public MeterProvider? Meters { get; private set; }

    public override async Task StartAsync(AgentSettings settings)
    {
        var options = new GossipOptions { BindAddress = $"127.0.0.1:{settings.Ports[settings.Number]}", EncryptionKeys = { settings.Key } };
        options.Tags.Add(settings.Number == 1 ? "worker" : "other");
        options.MessageTypes.Register<Order>(OrderType);
        options.Table = settings.Home.Length == 0 ? null : new TableOptions { DataDirectory = Path.Combine(settings.Home, $"{settings.Number}") };
        foreach (var port in settings.Ports)
        {
            options.Seeds.Add($"127.0.0.1:{port}");
        }

        Meters = settings.System == SystemName.Gossip ? Sdk.CreateMeterProviderBuilder().AddMeter("Gossip").AddInMemoryExporter(new List<Metric>()).Build() : null;
        _node = await GossipNode.StartAsync(options);
        await _node.WaitForMembersAsync(settings.Ports.Length);
        await (options.Table is not null ? FillStoreAsync(settings) : settings.Number > 0 ? ReceiveAsync(settings.Number) : Task.CompletedTask);
    }

    public override Call Prepare(Work work)
    {
        var (topics, messages, body) = (_node.Topics, _node.Messages, MessagePayload.FromBytes(Body));
        var (worker, bestEffort) = (_node.View.WithTag("worker").First().Id, new SendOptions { Delivery = Delivery.BestEffort });
        return work switch
        {
            Work.Publish => async _ => (await topics.PublishAsync(One, Note, body)).Succeeded,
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
        if (settings.Number > 0)
        {
            return;
        }

        await Task.WhenAll(Keys.Select(key => _node.Store.SetAsync(key, Value)));
        while ((await _node.GetCoordinationStatusAsync())?.Acceptors.Count(static voter => voter.State == TableAcceptorState.Serving) != settings.Ports.Length)
        {
            await Task.Delay(100);
        }
    }

    private async Task ReceiveAsync(int number)
    {
        await _node.Topics.SubscribeAsync(PatternOf(Three), (_, _) => Handled());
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
