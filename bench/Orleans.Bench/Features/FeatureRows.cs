using System.Security.Cryptography;
using System.Text.Json;
using Orleans.Bench.Peers;
using Orleans.Bench.Silos;
using Samples;

namespace Orleans.Bench.Features;

/// <summary>Measures reminders, grain state, stored objects, codecs and byte streams, each beside its peer. The first of three silos makes the calls.</summary>
internal sealed class FeatureRows(SiloProcess[] silos, Echo echo, int rounds, CancellationToken cancellationToken)
{
    private static readonly Via[] BothRedis = [Via.Redis, Via.FlushingRedis];
    private static readonly Via[] Databases = [Via.PostgresWithStandby, Via.Postgres, .. BothRedis];

    private static IEnumerable<(string Name, FeatureCall Peer)> All =>
    [
        .. Rows("a range of reminders", Feature.ReminderRange, [Via.Postgres, Via.Redis], sizes: [0], atATime: [1, 30]),
        .. Rows("write a reminder", Feature.ReminderWrite, Databases, [0], [1, 64]),
        .. Rows("write a state of {0} records", Feature.StateWrite, [.. Databases, Via.Echo], [3], [1, 64]),
        .. Rows("write a state of {0} records", Feature.StateWrite, Databases, [300], [1]),
        .. Rows("read a state of {0} records", Feature.StateRead, [Via.Postgres, Via.Redis], [3], [1, 64]),
        .. Rows("read a state of {0} records", Feature.StateRead, [Via.Echo], [3], [1]),
        .. Rows("store {0} records", Feature.ValueWrite, BothRedis, [500, 2000], [1]),
        .. Rows("get {0} records", Feature.ValueRead, [Via.Redis], [2000], [1]),
        .. Rows("encode {0} records", Feature.EncodeRecords, [Via.Json], [2000], [1]),
        .. Rows("decode {0} records", Feature.DecodeRecords, [Via.Json], [30, 2000], [1]),
        .. Rows("encode {0} unions", Feature.EncodeUnions, [Via.Json], [20, 1000], [1]),
        .. Rows("decode {0} unions", Feature.DecodeUnions, [Via.Json], [20, 1000], [1]),
        .. Rows("a byte stream of {0} times 64 KB", Feature.ByteStream, [Via.SslStream], [5, 64], [1]),
    ];

    /// <summary>Measures the rows whose name contains one of some texts, or all rows.</summary>
    public static async Task<int> MeasureAsync(int rounds, string[] texts, CancellationToken cancellationToken)
    {
        using var redis = await RedisServer.StartAsync();
        using var flushing = await RedisServer.StartAsync("--appendonly", "yes", "--appendfsync", "always");
        await using var postgres = await PostgresServers.TryStartAsync();
        using var echo = new Echo();
        var folder = Directory.CreateTempSubdirectory("gossip-features-");
        var key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        var peers = new FeaturePeers(new() { [Via.Redis] = redis.Address, [Via.FlushingRedis] = flushing.Address }, FreePorts.FindConsecutive(1));
        if (postgres is not null)
        {
            peers.Databases[Via.Postgres] = postgres.Alone;
            peers.Databases[Via.PostgresWithStandby] = postgres.WithStandby;
        }

        var silos = Array.ConvertAll(
            SiloGroup.Settings(3), silo => SiloProcess.Start(silo with { Key = key, Peers = peers, DataDirectory = Path.Combine(folder.FullName, silo.Name) }));
        try
        {
            await Task.WhenAll(silos.Select(silo => silo.WhenAsync(static report => report is { Active: 3, Acceptors: 3 }, cancellationToken)));
            await silos[1].AskAsync<bool>(Verb.ServeByteStreams, cancellationToken);
            Console.WriteLine("| Calls a second | peer | here | there | ratio | allocated here, KB |\n|---|---|---:|---:|---:|---:|");
            var possible = All.Where(row => postgres is not null || !FeaturePeers.IsPostgres(row.Peer.Via));
            foreach (var (name, peer) in possible.Where(row => texts.Length == 0 || texts.Any(row.Name.Contains)))
            {
                await new FeatureRows(silos, echo, rounds, cancellationToken).CompareAsync(name, peer);
            }

            return 0;
        }
        finally
        {
            await Task.WhenAll(silos.Select(static silo => silo.DisposeAsync().AsTask()));
            folder.Delete(recursive: true);
        }
    }

    private static IEnumerable<(string, FeatureCall)> Rows(string name, Feature feature, Via[] peers, int[] sizes, int[] atATime) =>
        from size in sizes
        from count in atATime
        from peer in peers
        let title = name.Replace("{0}", $"{size}", StringComparison.Ordinal)
        select (count > 1 ? $"{title}, {count} at a time" : title, new FeatureCall(feature, peer, size, count));

    private async Task CompareAsync(string name, FeatureCall peer)
    {
        var ours = peer with { Via = Via.Gossip };
        await Compiler.WarmUpAsync(name, () => SumAsync(Verb.Compiled), async () => _ = (await PlayAsync(ours), await PlayAsync(peer)));
        List<(double Here, double There, double Bytes)> pairs = [];
        while (pairs.Count < rounds)
        {
            var allocated = await SumAsync(Verb.Allocated);
            var here = await PlayAsync(ours);
            allocated = await SumAsync(Verb.Allocated) - allocated;
            var there = await PlayAsync(peer);
            pairs.Add((here.Calls / here.Seconds, there.Calls / there.Seconds, allocated / here.Calls));
        }

        Console.WriteLine($"| {name} | {peer.Via} | {Median(static pair => pair.Here):0} | {Median(static pair => pair.There):0} "
            + $"| {Median(static pair => pair.Here / pair.There):0.00} | {Median(static pair => pair.Bytes) / 1000:0} |");

        double Median(Func<(double Here, double There, double Bytes), double> select) => pairs.Select(select).Order().ElementAt(pairs.Count / 2);
    }

    private Task<FeatureRound> PlayAsync(FeatureCall call) => call.Via == Via.Echo
        ? Task.FromResult(echo.Play(call))
        : silos[0].AskAsync<FeatureRound>(Verb.Repeat, cancellationToken, JsonSerializer.Serialize(call));

    private async Task<double> SumAsync(string verb) => (await Task.WhenAll(silos.Select(silo => silo.AskAsync<double>(verb, cancellationToken)))).Sum();
}
