using System.Diagnostics;
using System.Security.Cryptography;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Bench.Silos;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;

namespace Orleans.Bench.Streams;

/// <summary>One side of <see cref="StreamRows"/>: three silo processes with data directories, and a client here.</summary>
internal sealed class StreamCluster(SiloProcess[] silos, IHost client, CancellationToken cancellationToken) : IAsyncDisposable
{
    public const int Publishers = 64;
    public const int SmallBody = 16;

    private const string Provider = StreamRows.Provider;
    private const int UsualBacklog = 8_000;
    private const int Deliveries = 20_000;
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(4);

    /// <summary>The time without a handled event after which the rest count as lost.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(40);

    /// <summary>The time in which stuck streams are published, and their pauses reach the longest.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(30);

    private readonly HashSet<int> _subscribed = [];
    private long _published;

    private IClusterClient Cluster => client.Services.GetRequiredService<IClusterClient>();

    public async ValueTask DisposeAsync()
    {
        await client.StopAsync(CancellationToken.None);
        client.Dispose();
        await Task.WhenAll(silos.Select(static silo => silo.DisposeAsync().AsTask()));
    }

    public static async Task<StreamCluster> StartAsync(StreamKind kind, string? nats, DirectoryInfo folder, CancellationToken cancellationToken)
    {
        var key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        var settings = Array.ConvertAll(
            SiloGroup.Settings(3),
            silo => silo with { Key = key, Streams = kind, Nats = nats, DataDirectory = Path.Combine(folder.FullName, $"{kind}-{silo.Name}") });
        var silos = Array.ConvertAll(settings, SiloProcess.Start);
        await Task.WhenAll(silos.Select(silo => silo.WhenAsync(static report => report is { Active: 3, Acceptors: 3 }, cancellationToken)));
        var client = ClientHost.Build(settings[0]);
        await client.StartAsync(cancellationToken);
        var side = new StreamCluster(silos, client, cancellationToken);
        try
        {
            await side.WarmUpAsync();
            return side;
        }
        catch
        {
            await side.DisposeAsync();
            throw;
        }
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

    public Task<double> MeasureRateAsync(int size) => MeasureRateAsync(Round, size);

    public async Task<double> MeasureNewStreamsAsync(int streams)
    {
        var clock = Stopwatch.StartNew();
        await PublishToNewStreamsAsync(streams, new Tick(0, RandomNumberGenerator.GetBytes(SmallBody)));
        _published += streams;
        await WaitUntilHandledAsync();
        return streams / clock.Elapsed.TotalSeconds;
    }

    /// <summary>Gets the deliveries a second on one stream with explicit subscribers.</summary>
    public async Task<double> MeasureDeliveriesAsync(int subscribers)
    {
        var id = StreamId.Create("subscribed", $"{subscribers}");
        var options = new ParallelOptions { MaxDegreeOfParallelism = Publishers, CancellationToken = cancellationToken };
        if (_subscribed.Add(subscribers))
        {
            await Parallel.ForAsync(0, subscribers, options, async (i, _) => await Cluster.GetGrain<IEventSubscriber>($"{id}/{i}").SubscribeAsync(id));
        }

        var stream = Cluster.GetStreamProvider(Provider).GetStream<Tick>(id);
        var tick = new Tick(0, RandomNumberGenerator.GetBytes(SmallBody));
        var clock = Stopwatch.StartNew();
        await Parallel.ForAsync(0, Deliveries / subscribers, options, async (_, _) => await stream.OnNextAsync(tick));
        _published += Deliveries;
        await WaitUntilHandledAsync();
        return Deliveries / clock.Elapsed.TotalSeconds;
    }

    private Task PublishToNewStreamsAsync(int streams, Tick tick) => Parallel.ForAsync(
        0,
        streams,
        new ParallelOptions { MaxDegreeOfParallelism = Publishers, CancellationToken = cancellationToken },
        async (_, _) => await Cluster.GetStreamProvider(Provider).GetStream<Tick>(Provider, $"{Guid.NewGuid():N}").OnNextAsync(tick));

    /// <summary>Compares the full rate of healthy streams beside stuck ones with that before and after.</summary>
    public async Task PrintStuckAsync(int streams, int rounds)
    {
        var before = await MeasureRateAsync(rounds * Round, SmallBody);
        var mendedAt = Stopwatch.GetTimestamp() + (long)((Settling + ((rounds + 3) * Round)).TotalSeconds * Stopwatch.Frequency);
        var settled = Task.Delay(Settling, cancellationToken);
        await PublishToNewStreamsAsync(streams, new Tick(0, [], mendedAt));
        await settled;
        var beside = await MeasureRateAsync(rounds * Round, SmallBody);
        await PrintToolAsync();
        _published += streams;
        await WaitUntilHandledAsync();
        var drain = Stopwatch.GetElapsedTime(mendedAt);
        var alone = (before + await MeasureRateAsync(rounds * Round, SmallBody)) / 2;
        Console.WriteLine($"Beside {streams} stuck streams, the others have {beside / alone:0.00} of their rate. They drain in {drain.TotalSeconds:0.0} s.");
    }

    public async Task<double> MeasureSingleAsync()
    {
        for (var i = 0; i < 21; i++)
        {
            await Task.Delay(Random.Shared.Next(20, 120), cancellationToken);
            await StreamOf(i).OnNextAsync(new Tick(Stopwatch.GetTimestamp(), []));
            _published++;
        }

        await WaitUntilHandledAsync();
        return StreamRows.Median((await Task.WhenAll(silos.Select(silo => silo.AskAsync<double[]>(Verb.EventDelays, cancellationToken)))).SelectMany(static each => each));
    }

    public async Task PrintDrainsAsync()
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

    public async Task PrintNeighboursAsync()
    {
        await using var held = await client.Services.GetRequiredService<IGossipLocks>().AcquireAsync("held", cancellationToken: cancellationToken);
        await TimeWritesAsync(Task.Delay(Round, cancellationToken));
        var idle = await TimeWritesAsync(Task.Delay(Round, cancellationToken));
        var loaded = await TimeWritesAsync(MeasureRateAsync(3 * Round, SmallBody));
        Console.WriteLine($"A small write takes {idle:0.0} ms, and {loaded:0.0} ms at the full rate of events. The lock is {(held.IsHeld ? "kept" : "LOST")}.");
    }

    private async Task PrintToolAsync()
    {
        var silo = silos[0].Settings;
        string[] command = [Path.Combine(AppContext.BaseDirectory, "Gossip.Tool.dll"), "streams", "--seed", silo.Address, "--cluster", silo.ClusterId];
        var clock = Stopwatch.StartNew();
        using var tool = Process.Start(new ProcessStartInfo("dotnet", command)
        {
            RedirectStandardOutput = true,
            Environment = { ["Gossip__ServiceId"] = SiloHost.ServiceId, ["Gossip__EncryptionKeys__0"] = silo.Key },
        })!;
        var lines = (await tool.StandardOutput.ReadToEndAsync(cancellationToken)).Count('\n');
        await tool.WaitForExitAsync(cancellationToken);
        Console.WriteLine($"`gossip streams` prints {lines} lines in {clock.Elapsed.TotalSeconds:0.0} s, with the exit code {tool.ExitCode}.");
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
        return StreamRows.Median(times);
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
        var handled = 0L;
        var sinceProgress = Stopwatch.StartNew();
        while ((await Task.WhenAll(silos.Select(silo => silo.AskAsync<long>(Verb.HandledEvents, cancellationToken)))).Sum() is var now && now < _published)
        {
            if (now > handled)
            {
                handled = now;
                sinceProgress.Restart();
            }
            else if (sinceProgress.Elapsed > Patience)
            {
                throw new TimeoutException($"{silos[0].Settings.Streams} has delivered only {handled} of {_published} events. The log: {silos[0].Log}");
            }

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
    JetStream,
}
