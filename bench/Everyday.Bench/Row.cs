namespace Everyday.Bench;

/// <summary>The systems that are measured.</summary>
internal enum SystemName
{
    /// <summary>A node as it runs in production: with a key, and with OpenTelemetry collecting its meter.</summary>
    Gossip,
    GossipWithoutMetrics,

    /// <summary>The same as <see cref="Gossip"/>, with entries that fill 90 % of the store.</summary>
    GossipFull,
    Nats,
    Redis,
    Etcd,
}

/// <summary>A kind of call. A peer uses its closest equivalent.</summary>
internal enum Work
{
    Publish,
    PublishToThree,
    PublishBestEffort,
    PublishToGroup,
    PublishRecord,
    Send,
    SendRecord,
    Post,
    Request,
    RequestRecord,
    Set,
    Get,
}

/// <summary>One line of the result. <paramref name="Goal"/> is the least ratio to the peer, or 0 for none. To a full store, it is the greatest.</summary>
internal sealed record Row(string Name, Work Work, int AtATime, SystemName Peer, double Goal)
{
    public static Row[] Messages { get; } =
    [
        new("`PublishAsync`, 256 at a time", Work.Publish, 256, SystemName.Nats, 1),
        new("`PublishAsync`, 256 at a time, three subscribers", Work.PublishToThree, 256, SystemName.Nats, 1),
        new("`PublishAsync`, 256 at a time, a record", Work.PublishRecord, 256, SystemName.Nats, 1),
        new("`PublishAsync`, 256 at a time, a queue group", Work.PublishToGroup, 256, SystemName.Nats, 0),
        new("`PublishAsync`, best effort, one loop", Work.PublishBestEffort, 1, SystemName.Nats, 1),
        new("`PublishAsync`, each awaited", Work.Publish, 1, SystemName.Redis, 0.8),
        new("`SendAsync` to a tag, 256 at a time", Work.Send, 256, SystemName.Nats, 1.2),
        new("`SendAsync` to a tag, 256 at a time, a record", Work.SendRecord, 256, SystemName.Nats, 1.2),
        new("`RequestAsync`, one at a time", Work.Request, 1, SystemName.Nats, 1.6),
        new("`RequestAsync`, 64 at a time", Work.Request, 64, SystemName.Nats, 1.6),
        new("`RequestAsync`, 64 at a time, a record", Work.RequestRecord, 64, SystemName.Nats, 1.6),
        new("`TryPost` to `HandleInline`, one loop", Work.Post, 1, SystemName.Nats, 0),
    ];

    public static Row[] Store { get; } =
    [
        new("`SetAsync`, one at a time", Work.Set, 1, SystemName.Etcd, 1.5),
        new("`SetAsync`, 64 at a time", Work.Set, 64, SystemName.Etcd, 5),
        new("`GetAsync`, one at a time", Work.Get, 1, SystemName.Etcd, 5),
        new("`GetAsync`, 64 at a time", Work.Get, 64, SystemName.Etcd, 5),
        new("`SetAsync`, one at a time, beside a full store", Work.Set, 1, SystemName.GossipFull, 1.5),
        new("`SetAsync`, 64 at a time, beside a full store", Work.Set, 64, SystemName.GossipFull, 1.5),
    ];

    public bool IsMissedBy(double ratio) => Peer == SystemName.GossipFull ? ratio > Goal : ratio < Goal;

    /// <summary>The number of receivers that count the messages. Calls that have a reply are counted by the caller instead.</summary>
    public int Receivers => Work switch
    {
        Work.Request or Work.RequestRecord or Work.Set or Work.Get => 0,
        Work.PublishToThree => 3,
        _ => 1,
    };
}
