using Gossip;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using StackExchange.Redis;

namespace Everyday.Bench.Sides;

/// <summary>
/// One of three web servers, with this library or with Microsoft's providers for Redis. The clients of SignalR are connections in the process that
/// discard what they get, so that their sockets do not hide the backplane.
/// </summary>
internal sealed class FarmSide : Side
{
    public const int CacheBudget = 32 << 20;
    public const int ValueSize = 1024;

    private const int GroupSize = 1000;
    private const string Group = "room", User = "ann";

    private static readonly byte[] Entry = new byte[ValueSize];
    private static readonly DistributedCacheEntryOptions Expiring = new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromHours(1) };

    private IHost _host = null!;
    private IDatabase? _replicated;

    /// <summary>Collects for as long as the process runs.</summary>
    public MeterProvider? Meters { get; private set; }

    public override async Task StartAsync(AgentSettings settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var signalR = builder.Services.AddLogging().AddSignalR();
        if (settings.System is SystemName.Redis or SystemName.RedisWithReplica)
        {
            // WAIT covers the writes of its own connection.
            var redis = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{settings.Ports[0]},asyncTimeout=30000");
            _replicated = settings.System == SystemName.RedisWithReplica ? redis.GetDatabase() : null;
            builder.Services.AddStackExchangeRedisCache(options => options.ConnectionMultiplexerFactory = () => Task.FromResult<IConnectionMultiplexer>(redis)).AddHybridCache();
            signalR.AddStackExchangeRedis($"127.0.0.1:{settings.Ports[0]}");
        }
        else
        {
            builder.Services.AddGossip(options => Join(options, settings)).AddGossipCache(static options => options.MaxBytes = CacheBudget);
            signalR.AddGossip();
        }

        Meters = settings.System == SystemName.Gossip ? Sdk.CreateMeterProviderBuilder().AddMeter("Gossip").AddInMemoryExporter(new List<Metric>()).Build() : null;
        _host = builder.Build();
        await _host.StartAsync();
        await (_host.Services.GetService<IGossipMembers>()?.WaitForMembersAsync(settings.Ports.Length) ?? Task.CompletedTask);
        await ConnectAsync(settings);
        await Task.WhenAll(Keys.Select(key => Get<IDistributedCache>().SetAsync(key, Entry, Expiring)));
        await (_replicated?.ExecuteAsync("WAIT", 1, 0) ?? Task.CompletedTask);
    }

    public override Call Prepare(Work work)
    {
        var (cache, hybrid, clients, text, next) = (Get<IDistributedCache>(), Get<HybridCache>(), Get<IHubContext<Chat>>().Clients, Value[..Body.Length], 0);
        return work switch
        {
            Work.CacheGet => async turn => await cache.GetAsync(Key(turn)) is not null && Count(),
            Work.CacheSet when _replicated is { } redis => // both commands go at once, so the wait costs the client no second round trip
                turn => DoneAsync(Task.WhenAll(cache.SetAsync(Key(turn), Entry, Expiring), redis.ExecuteAsync("WAIT", 1, 0)), isCounted: true),
            Work.CacheSet => turn => DoneAsync(cache.SetAsync(Key(turn), Entry, Expiring), isCounted: true),
            Work.CacheFill => _ => DoneAsync(cache.SetAsync($"fill/{Interlocked.Increment(ref next)}", Entry, Expiring), isCounted: true),
            Work.HybridRemove => turn => DoneAsync(hybrid.RemoveAsync($"hybrid/{Key(turn)}").AsTask(), isCounted: true),
            Work.ToGroup => _ => DoneAsync(clients.Group(Group).SendAsync("said", text), isCounted: false),
            Work.ToUser => _ => DoneAsync(clients.User(User).SendAsync("said", text), isCounted: false),
            _ => throw new ArgumentOutOfRangeException(nameof(work)),
        };

        async ValueTask<bool> DoneAsync(Task call, bool isCounted)
        {
            await call;
            return !isCounted || Count();
        }
    }

    private static void Join(GossipOptions options, AgentSettings settings)
    {
        options.BindAddress = $"127.0.0.1:{settings.Ports[settings.Number]}";
        options.EncryptionKeys.Add(settings.Key);
        Array.ForEach(settings.Ports, port => options.Seeds.Add($"127.0.0.1:{port}"));
    }

    private T Get<T>()
        where T : notnull => _host.Services.GetRequiredService<T>();

    /// <summary>A third of the group is on each server. The last of these counts what it gets, and on server 1 it is also the user.</summary>
    private async Task ConnectAsync(AgentSettings settings)
    {
        var manager = Get<HubLifetimeManager<Chat>>();
        for (var i = settings.Number; i < GroupSize; i += settings.Ports.Length)
        {
            var isLast = i + settings.Ports.Length >= GroupSize;
            var transport = new DiscardingPipe(isLast && settings.Number > 0 ? Count : null);
            var connection = new HubConnectionContext(new DefaultConnectionContext($"client-{i}") { Transport = transport }, new(), NullLoggerFactory.Instance)
            {
                Protocol = Get<IHubProtocol>(),
                UserIdentifier = isLast && settings.Number == 1 ? User : null,
            };
            await manager.OnConnectedAsync(connection);
            await manager.AddToGroupAsync(connection.ConnectionId, Group);
        }
    }

    private sealed class Chat : Hub;
}
