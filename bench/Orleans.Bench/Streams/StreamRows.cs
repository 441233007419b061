using System.Diagnostics;
using System.Security.Cryptography;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Bench.Silos;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;

namespace Orleans.Bench.Streams;

/// <summary>Measures our streams beside Orleans' memory streams. Each side has three silo processes with data directories, and a client here.</summary>
internal sealed class StreamRows(SiloProcess[] silos, IHost client, CancellationToken cancellationToken) : IAsyncDisposable
{
    public const string Provider = "events";

    private const int Publishers = 64;
    private const int SmallBody = 16;
    private const int UsualBacklog = 8_000;
    private const int NewStreams = 10_000;
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(4);

    /// <summary>The time in which stuck streams are published, and their pauses reach the longest.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(30);

    private long _published;

    private IClusterClient Cluster => client.Services.GetRequiredService<IClusterClient>();

    public static async Task<int> MeasureAsync(int rounds, CancellationToken cancellationToken)
    {
        var folder = Directory.CreateTempSubdirectory("gossip-streams-");
        try
        {
            await using var ours = await StartAsync(StreamKind.Gossip, folder, cancellationToken);
            await using var peer = await StartAsync(StreamKind.Memory, folder, cancellationToken);
            Console.WriteLine("| What | here | memory streams | ratio |\n|---|---:|---:|---:|");
            foreach (var size in new[] { SmallBody, 3000 })
            {
                await CompareAsync($"events of {size} bytes a second, from {Publishers} publishers", side => side.MeasureRateAsync(Round, size));
            }

            await CompareAsync("events a second, each on a new stream", static side => side.MeasureNewStreamsAsync());
            await CompareAsync("one event, from publisher to consumer, ms", static side => side.MeasureSingleAsync());
            await ours.PrintDrainsAsync();
            await ours.PrintNeighboursAsync();
            await ours.PrintStuckAsync(NewStreams / 4, rounds);
            await ours.PrintStuckAsync(NewStreams, rounds);
            return 0;

            async Task CompareAsync(string row, Func<StreamRows, Task<double>> measure)
            {
                List<(double Ours, double Peer)> pairs = [];
                while (pairs.Count < rounds)
                {
                    pairs.Add((await measure(ours), await measure(peer)));
                }

                var here = Median(pairs.Select(static pair => pair.Ours));
                var there = Median(pairs.Select(static pair => pair.Peer));
                Console.WriteLine($"| {row} | {here:0.#} | {there:0.#} | {Median(pairs.Select(static pair => pair.Ours / pair.Peer)):0.00} |");
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await client.StopAsync(CancellationToken.None);
        client.Dispose();
        await Task.WhenAll(silos.Select(static silo => silo.DisposeAsync().AsTask()));
    }

    private static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToList();
        return sorted[sorted.Count / 2];
    }

    private static async Task<StreamRows> StartAsync(StreamKind kind, DirectoryInfo folder, CancellationToken cancellationToken)
    {
        var key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        var settings = Array.ConvertAll(
            SiloGroup.Settings(3), silo => silo with { Key = key, Streams = kind, DataDirectory = Path.Combine(folder.FullName, $"{kind}-{silo.Name}") });
        var silos = Array.ConvertAll(settings, SiloProcess.Start);
        await Task.WhenAll(silos.Select(silo => silo.WhenAsync(static report => report is { Active: 3, Acceptors: 3 }, cancellationToken)));
        var client = ClientHost.Build(settings[0]);
        await client.StartAsync(cancellationToken);
        var side = new StreamRows(silos, client, cancellationToken);
        await side.WarmUpAsync();
        return side;
    }

    private Task WarmUpAsync() => Compiler.WarmUpAsync(
        Provider,
        async () => Compiler.Seconds + (await Task.WhenAll(silos.Select(silo => silo.AskAsync<double>(Verb.Compiled, cancellationToken)))).Sum(),
        () => MeasureRateAsync(Round / 2, SmallBody));

    private async Task<double> MeasureRateAsync(TimeSpan length, int size)
    {
        var before = _published;
        var clock = Stopwatch.StartNew();
        await PublishAsync(size, () => clock.Elapsed < length);
        await WaitUntilHandledAsync();
        return (_published - before) / clock.Elapsed.TotalSeconds;
    }

    private async Task<double> MeasureNewStreamsAsync()
    {
        var clock = Stopwatch.StartNew();
        await PublishToNewStreamsAsync(NewStreams, new Tick(0, RandomNumberGenerator.GetBytes(SmallBody)));
        _published += NewStreams;
        await WaitUntilHandledAsync();
        return NewStreams / clock.Elapsed.TotalSeconds;
    }

    private Task PublishToNewStreamsAsync(int streams, Tick tick) => Parallel.ForAsync(
        0,
        streams,
        new ParallelOptions { MaxDegreeOfParallelism = Publishers, CancellationToken = cancellationToken },
        async (_, _) => await Cluster.GetStreamProvider(Provider).GetStream<Tick>(Provider, $"{Guid.NewGuid():N}").OnNextAsync(tick));

    /// <summary>Compares the full rate of healthy streams beside stuck ones with that before and after.</summary>
    private async Task PrintStuckAsync(int streams, int rounds)
    {
        var before = await MeasureRateAsync(rounds * Round, SmallBody);
        var mendedAt = Stopwatch.GetTimestamp() + (long)((Settling + ((rounds + 1) * Round)).TotalSeconds * Stopwatch.Frequency);
        var settled = Task.Delay(Settling, cancellationToken);
        await PublishToNewStreamsAsync(streams, new Tick(0, [], mendedAt));
        await settled;
        var beside = await MeasureRateAsync(rounds * Round, SmallBody);
        _published += streams;
        await WaitUntilHandledAsync();
        var drain = Stopwatch.GetElapsedTime(mendedAt);
        var alone = (before + await MeasureRateAsync(rounds * Round, SmallBody)) / 2;
        Console.WriteLine($"Beside {streams} stuck streams, the others have {beside / alone:0.00} of their rate. They drain in {drain.TotalSeconds:0.0} s.");
    }

    private async Task<double> MeasureSingleAsync()
    {
        for (var i = 0; i < 21; i++)
        {
            await Task.Delay(Random.Shared.Next(20, 120), cancellationToken);
            await StreamOf(i).OnNextAsync(new Tick(Stopwatch.GetTimestamp(), []));
            _published++;
        }

        await WaitUntilHandledAsync();
        return Median((await Task.WhenAll(silos.Select(silo => silo.AskAsync<double[]>(Verb.EventDelays, cancellationToken)))).SelectMany(static each => each));
    }

    private async Task PrintDrainsAsync()
    {
        var management = Cluster.GetGrain<IManagementGrain>(0);
        foreach (var events in new[] { UsualBacklog, 10 * UsualBacklog })
        {
            await management.SendControlCommandToProvider<PersistentStreamProvider>(Provider, (int)PersistentStreamProviderCommand.StopAgents);
            var goal = _published + events;
            await PublishAsync(SmallBody, () => Interlocked.Read(ref _published) < goal);
            var clock = Stopwatch.StartNew();
            await management.SendControlCommandToProvider<PersistentStreamProvider>(Provider, (int)PersistentStreamProviderCommand.StartAgents);
            await WaitUntilHandledAsync();
            Console.WriteLine($"A backlog of {events} events drains in {clock.Elapsed.TotalSeconds:0.00} s.");
        }
    }

    private async Task PrintNeighboursAsync()
    {
        await using var held = await client.Services.GetRequiredService<IGossipLocks>().AcquireAsync("held", cancellationToken: cancellationToken);
        await TimeWritesAsync(Task.Delay(Round, cancellationToken));
        var idle = await TimeWritesAsync(Task.Delay(Round, cancellationToken));
        var loaded = await TimeWritesAsync(MeasureRateAsync(3 * Round, SmallBody));
        Console.WriteLine($"A small write takes {idle:0.0} ms, and {loaded:0.0} ms at the full rate of events. The lock is {(held.IsHeld ? "kept" : "LOST")}.");
    }

    private async Task<double> TimeWritesAsync(Task during)
    {
        var store = client.Services.GetRequiredService<IGossipStore>();
        List<double> times = [];
        while (!during.IsCompleted)
        {
            var start = Stopwatch.GetTimestamp();
            await store.SetAsync("small", times.Count, cancellationToken);
            times.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            await Task.Delay(20, cancellationToken);
        }

        await during;
        return Median(times);
    }

    private Task PublishAsync(int size, Func<bool> goesOn) => Task.WhenAll(Enumerable.Range(0, Publishers).Select(async publisher =>
    {
        var stream = StreamOf(publisher);
        var tick = new Tick(0, RandomNumberGenerator.GetBytes(size));
        while (goesOn())
        {
            await stream.OnNextAsync(tick);
            Interlocked.Increment(ref _published);
        }
    }));

    private async Task WaitUntilHandledAsync()
    {
        while ((await Task.WhenAll(silos.Select(silo => silo.AskAsync<long>(Verb.HandledEvents, cancellationToken)))).Sum() < _published)
        {
            await Task.Delay(10, cancellationToken);
        }
    }

    private IAsyncStream<Tick> StreamOf(int number) => Cluster.GetStreamProvider(Provider).GetStream<Tick>(Provider, $"{number}");
}

internal enum StreamKind
{
    None,
    Gossip,
    Memory,
}
