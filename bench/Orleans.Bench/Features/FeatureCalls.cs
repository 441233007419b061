using System.Diagnostics;
using System.Text.Json;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Bench.Silos;
using Orleans.Storage;
using StackExchange.Redis;

namespace Orleans.Bench.Features;

/// <summary>Makes the calls of <see cref="FeatureRows"/> in a silo.</summary>
internal sealed class FeatureCalls(IServiceProvider services, SiloSettings settings, GossipNode node)
{
    private const int Reminders = 5000;
    private const string Invariant = "Npgsql";

    /// <summary>With three silos, each has 30 such parts of the ring of hashes.</summary>
    private const uint RangeLength = uint.MaxValue / 90;

    private readonly Dictionary<FeatureCall, Func<Task>[]> _loops = [];
    private readonly Dictionary<Via, IReminderTable> _reminders = [];
    private readonly Dictionary<Via, IDatabase> _databases = [];

    public static TimeSpan Round => TimeSpan.FromMilliseconds(250);

    private FeaturePeers Peers => settings.Peers!;

    public static void AddTo(ISiloBuilder silo, FeaturePeers peers)
    {
        silo.UseGossipReminders().AddGossipGrainStorage(nameof(Via.Gossip)).Services.AddSingleton<FeatureCalls>();
        foreach (var (via, address) in peers.Databases)
        {
            _ = FeaturePeers.IsPostgres(via)
                ? silo.AddAdoNetGrainStorage($"{via}", options => (options.Invariant, options.ConnectionString) = (Invariant, address))
                : silo.AddRedisGrainStorage($"{via}", options => options.ConfigurationOptions = ConfigurationOptions.Parse(address));
        }
    }

    /// <summary>Plays one round.</summary>
    public async Task<FeatureRound> RepeatAsync(FeatureCall call)
    {
        if (!_loops.TryGetValue(call, out var loops))
        {
            _loops[call] = loops = new Func<Task>[call.AtATime];
            for (var loop = 0; loop < loops.Length; loop++)
            {
                loops[loop] = await PrepareAsync(call, loop);
            }
        }

        var calls = 0;
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(loops.Select(async next =>
        {
            while (clock.Elapsed < Round)
            {
                await next();
                Interlocked.Increment(ref calls);
            }
        }));
        return new FeatureRound(calls, clock.Elapsed.TotalSeconds);
    }

    private static ReminderEntry ReminderOf(int number) => new()
    {
        GrainId = GrainId.Create("basket", $"{number}"),
        ReminderName = "tick",
        StartAt = new DateTime(2040, 1, 1, 0, 0, 0, DateTimeKind.Utc),
        Period = TimeSpan.FromDays(1),
    };

    private static Func<Task> AtOnce<T>(Func<T> work) => () =>
    {
        work();
        return Task.CompletedTask;
    };

    private Task<Func<Task>> PrepareAsync(FeatureCall call, int loop) => call.Feature switch
    {
        Feature.ReminderRange or Feature.ReminderWrite => PrepareReminderAsync(call, loop),
        Feature.StateWrite or Feature.StateRead => PrepareStateAsync(call, loop),
        Feature.ValueWrite or Feature.ValueRead => PrepareValueAsync(call, Basket.Of(call.Size)),
        Feature.EncodeRecords or Feature.DecodeRecords => PrepareCodecAsync(call, Basket.Of(call.Size)),
        Feature.EncodeUnions or Feature.DecodeUnions => PrepareCodecAsync(call, Choices.Of(call.Size)),
        _ => ByteStreamCalls.PrepareAsync(call, node, Peers.TlsPort),
    };

    private async Task<Func<Task>> PrepareReminderAsync(FeatureCall call, int loop)
    {
        if (!_reminders.TryGetValue(call.Via, out var table))
        {
            var owner = call.Via == Via.Gossip ? services : BuildReminderServices(call.Via);
            _reminders[call.Via] = table = owner.GetRequiredService<IReminderTable>();
            await table.StartAsync(CancellationToken.None);
            await Parallel.ForAsync(
                0,
                Reminders,
                new ParallelOptions { MaxDegreeOfParallelism = 256 },
                async (number, token) => await table.UpsertRow(ReminderOf(number), token));
        }

        var begin = (uint)((3 * loop) + 1) * RangeLength;
        return call.Feature == Feature.ReminderWrite ? () => table.UpsertRow(ReminderOf(loop)) : () => table.ReadRows(begin, begin + RangeLength);
    }

    private ServiceProvider BuildReminderServices(Via via)
    {
        var address = Peers.AddressOf(via);
        var peer = new ServiceCollection().AddLogging();
        _ = FeaturePeers.IsPostgres(via)
            ? peer.UseAdoNetReminderService(builder => builder.Configure(options => (options.Invariant, options.ConnectionString) = (Invariant, address)))
            : peer.UseRedisReminderService(options => options.ConfigurationOptions = ConfigurationOptions.Parse(address));
        return peer.BuildServiceProvider();
    }

    private async Task<Func<Task>> PrepareStateAsync(FeatureCall call, int loop)
    {
        var storage = services.GetRequiredKeyedService<IGrainStorage>($"{call.Via}");
        var grain = GrainId.Create("basket", $"{call.Feature}-{call.Size}-{call.AtATime}-{loop}");
        var state = new GrainState<Basket>(Basket.Of(call.Size));
        await storage.WriteStateAsync("state", grain, state);
        return call.Feature == Feature.StateWrite ? () => storage.WriteStateAsync("state", grain, state) : () => storage.ReadStateAsync("state", grain, state);
    }

    private async Task<Func<Task>> PrepareValueAsync(FeatureCall call, Basket value)
    {
        var key = $"basket/{call.Size}";
        Func<Task> write = () => node.Store.SetAsync(key, value);
        Func<Task> read = () => node.Store.GetAsync<Basket>(key);
        if (call.Via != Via.Gossip)
        {
            var redis = _databases.GetValueOrDefault(call.Via) ?? (await ConnectionMultiplexer.ConnectAsync(Peers.AddressOf(call.Via))).GetDatabase();
            _databases[call.Via] = redis;
            write = () => redis.StringSetAsync(key, JsonSerializer.SerializeToUtf8Bytes(value));
            read = async () => JsonSerializer.Deserialize<Basket>((byte[])(await redis.StringGetAsync(key))!);
        }

        await write();
        return call.Feature == Feature.ValueWrite ? write : read;
    }

    private async Task<Func<Task>> PrepareCodecAsync<T>(FeatureCall call, T value)
    {
        var entry = (await node.Store.SetAsync($"{call.Feature}/{call.Size}", value))!;
        var json = JsonSerializer.SerializeToUtf8Bytes(value);
        return (call.Feature is Feature.EncodeRecords or Feature.EncodeUnions, call.Via) switch
        {
            (true, Via.Gossip) => AtOnce(() => MessagePackCodec.Default.Serialize(value)),
            (true, _) => AtOnce(() => JsonSerializer.SerializeToUtf8Bytes(value)),
            (false, Via.Gossip) => AtOnce(() => entry.Read<T>()),
            (false, _) => AtOnce(() => JsonSerializer.Deserialize<T>(json)),
        };
    }
}

internal sealed record FeatureRound(int Calls, double Seconds);
