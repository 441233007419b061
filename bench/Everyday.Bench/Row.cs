namespace Everyday.Bench;

/// <summary>The groups of rows, each with its own processes.</summary>
internal enum Suite
{
    Messages,
    Store,
    Farm,
    Floors,
    Writes,
}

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

    /// <summary>A server with a replica, for which each write waits.</summary>
    RedisWithReplica,
    Etcd,

    /// <summary>The same exchange in a minimal program on bare sockets. Each of the following names adds one of the library's steps.</summary>
    Bare,
    Framing,
    Sealing,
    PendingCall,
    Dispatch,
    Metrics,
}

/// <summary>A kind of call. A peer uses its closest equivalent.</summary>
internal enum Work
{
    Publish,
    PublishToThree,
    PublishToFour,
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
    CacheGet,
    CacheSet,
    CacheFill,
    HybridRemove,
    ToGroup,
    ToUser,
}

/// <summary>One line of the result. <paramref name="Goal"/> is the least ratio to the peer, or 0 for none. To a full store, it is the greatest.</summary>
internal sealed record Row(string Name, Work Work, int AtATime, SystemName Peer, double Goal)
{
    /// <summary>The way from bare sockets up to the library.</summary>
    public static SystemName[] Steps { get; } = [.. Enum.GetValues<SystemName>().Where(static name => name >= SystemName.Bare), SystemName.Gossip];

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

    /// <summary>The packets of a message to five silos, of which one is the sender. The peer for that is in Orleans.Bench.</summary>
    public static Row[] LikeSilos { get; } =
    [
        new("to four nodes, one at a time", Work.PublishToFour, 1, SystemName.Gossip, 0),
        new("to four nodes, 64 at a time", Work.PublishToFour, 64, SystemName.Gossip, 0),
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

    public static Row[] Farm { get; } =
    [
        new("cache, read 1 KiB, one at a time", Work.CacheGet, 1, SystemName.Redis, 1.5),
        new("cache, read 1 KiB, 64 at a time", Work.CacheGet, 64, SystemName.Redis, 1.5),
        new("cache, write 1 KiB, one at a time", Work.CacheSet, 1, SystemName.Redis, 0),
        new("cache, write 1 KiB, one at a time, beside `WAIT 1`", Work.CacheSet, 1, SystemName.RedisWithReplica, 0.8),
        new("cache, write 1 KiB, 64 at a time", Work.CacheSet, 64, SystemName.Redis, 1),
        new("`HybridCache.RemoveAsync`, one at a time", Work.HybridRemove, 1, SystemName.Redis, 0),
        new("`HybridCache.RemoveAsync`, 64 at a time", Work.HybridRemove, 64, SystemName.Redis, 0),
        new("SignalR, to a group of 1000 connections", Work.ToGroup, 1, SystemName.Redis, 0.8),
        new("SignalR, to one user, each awaited", Work.ToUser, 1, SystemName.Redis, 0.8),
        new("SignalR, to one user, 64 at a time", Work.ToUser, 64, SystemName.Redis, 0.8),
    ];

    public static Row[] Of(Suite suite) => suite switch
    {
        Suite.Store => Store,
        Suite.Farm => Farm,
        Suite.Floors => [.. Messages.Where(static row => row.Work is Work.Publish or Work.PublishToThree or Work.PublishRecord), .. LikeSilos],
        Suite.Writes => [.. Store.Where(static row => row is { Work: Work.Set, AtATime: > 1, Peer: SystemName.Etcd } or { Work: Work.Get, AtATime: 1 })],
        _ => Messages,
    };

    public bool IsMissedBy(double ratio) => Peer == SystemName.GossipFull ? ratio > Goal : ratio < Goal;

    /// <summary>The number of receivers that count the messages. Calls that have a reply are counted by the caller instead.</summary>
    public int Receivers => Work switch
    {
        Work.Request or Work.RequestRecord or Work.Set or Work.Get or Work.CacheGet or Work.CacheSet or Work.HybridRemove => 0,
        Work.ToGroup => 2,
        Work.PublishToThree => 3,
        Work.PublishToFour => 4,
        _ => 1,
    };
}
