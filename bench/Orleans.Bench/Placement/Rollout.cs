using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Bench.Peers;
using Orleans.Bench.Silos;
using Orleans.Configuration;
using StackExchange.Redis;

namespace Orleans.Bench.Placement;

/// <summary>Measures a rolling update under a client's calls, with drains and with plain Orleans.</summary>
internal static class Rollout
{
    public static readonly string[] Rows = [Before, Default, "migrating", Distributed];

    /// <summary>No class asks for a migration, and each silo is drained before its stop.</summary>
    private const string Before = "before";

    /// <summary>Only <c>DrainOnStop</c>, and no class asks. In the later rows, <c>ShouldMigrate</c> does.</summary>
    private const string Default = "default";

    /// <summary>With the distributed grain directory.</summary>
    private const string Distributed = "distributed";

    private const int Silos = 3;

    public static async Task<int> MeasureAsync(int rounds, string[] rows, CancellationToken cancellationToken)
    {
        foreach (var row in rows)
        {
            List<Outcome> ours = [];
            List<Outcome> theirs = [];
            for (var round = 0; round < rounds; round++)
            {
                ours.Add(await RunAsync(row, drains: true, cancellationToken));
                PrintRound($"{row}, drain", ours[^1]);
                theirs.Add(await RunAsync(row, drains: false, cancellationToken));
                PrintRound($"{row}, plain", theirs[^1]);
            }

            Console.WriteLine($"\n| {row}: median (worst) | drain | plain | ratio |\n|---|---:|---:|---:|");
            PrintRow("failed calls", ours, theirs, static outcome => outcome.Failures.Length);
            PrintRow("reads of grain storage", ours, theirs, static outcome => outcome.Reads);
            PrintRow("slowest call, ms", ours, theirs, static outcome => outcome.Slowest.TotalMilliseconds);
            PrintRow("starts and stops, s", ours, theirs, static outcome => outcome.Time.TotalSeconds);
            Console.WriteLine();
        }

        return 0;
    }

    private static async Task<Outcome> RunAsync(string row, bool drains, CancellationToken cancellationToken)
    {
        // Two servers, because Orleans reads the table and the grains with the same command.
        using var table = await RedisServer.StartAsync();
        using var storage = await RedisServer.StartAsync();
        var settings = Array.ConvertAll(SiloGroup.Settings(2 * Silos), silo => silo with
        {
            Storage = storage.Address,
            UsesDistributedDirectory = row == Distributed,
            AddsGossip = drains,
            AddsPlacement = drains,
            Migrates = row is not (Before or Default),
        });
        await using var cluster = new RedisCluster(table);
        await cluster.StartAsync(settings[..Silos], cancellationToken);
        using var client = BuildClient(settings[0].ClusterId, table);
        await client.StartAsync(cancellationToken);
        var caller = new SteadyCalls(client.Services.GetRequiredService<IGrainFactory>(), typeof(StoredGrain));
        await caller.WriteAllAsync(cancellationToken);
        var readsBefore = await storage.CountReadsAsync();
        if (readsBefore < SteadyCalls.Grains)
        {
            throw new InvalidOperationException($"Redis has counted only {readsBefore} first reads. Check which command Orleans' grain storage uses.");
        }

        var replacing = ReplaceAsync(cluster, settings[Silos..], drainsFirst: drains && row == Before, cancellationToken);
        var calls = await caller.CallDuringAsync(replacing);
        var time = await replacing;
        var reads = await storage.CountReadsAsync() - readsBefore;
        await client.StopAsync(cancellationToken);
        var failures = calls.Select(static call => call.Error).OfType<Exception>().Select(error => Classify(error, settings));
        return new Outcome(calls.Length, [.. failures], reads, calls.Max(static call => call.Time), time);
    }

    /// <summary>Returns the time of the starts and stops, without the pauses between them.</summary>
    private static async Task<TimeSpan> ReplaceAsync(RedisCluster cluster, SiloSettings[] successors, bool drainsFirst, CancellationToken cancellationToken)
    {
        var clock = new Stopwatch();
        foreach (var successor in successors)
        {
            clock.Start();
            await cluster.StartAsync([successor], cancellationToken);
            if (drainsFirst)
            {
                await cluster.Silos[0].AskAsync<string>(Verb.Drain, cancellationToken);
            }

            await cluster.StopOldestAsync();
            clock.Stop();
            await Task.Delay(SteadyCalls.Sweep, cancellationToken);
        }

        return clock.Elapsed;
    }

    private static IHost BuildClient(string clusterId, RedisServer table)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleansClient(client =>
        {
            client.UseRedisClustering(options => options.ConfigurationOptions = ConfigurationOptions.Parse(table.Address));
            client.Configure<ClusterOptions>(options =>
            {
                options.ClusterId = clusterId;
                options.ServiceId = SiloHost.ServiceId;
            });

            // The whole update is shorter than the default of a minute, so the client would lose all gateways that it knows.
            client.Configure<GatewayOptions>(static options => options.GatewayListRefreshPeriod = SteadyCalls.Sweep);
        });
        return builder.Build();
    }

    /// <summary>Orleans has the same exceptions for gateways and for the silos behind them, so only the text tells them apart.</summary>
    private static Failure Classify(Exception error, SiloSettings[] silos)
    {
        var text = error.Message.Split('\n')[0];
        var namesGateway = text.Contains("gateway", StringComparison.OrdinalIgnoreCase)
            || silos.Any(silo => text.Contains($"127.0.0.1:{silo.GatewayPort}", StringComparison.Ordinal));
        var type = error.GetType().Name;
        return new Failure(namesGateway ? $"{type} that names a gateway" : type, text);
    }

    private static void PrintRound(string side, Outcome outcome)
    {
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{side}: {outcome.Failures.Length} of {outcome.Calls} calls failed, {outcome.Reads} reads, "
            + $"slowest call {outcome.Slowest.TotalMilliseconds:0} ms, {outcome.Time.TotalSeconds:0.0} s"));
        foreach (var kind in outcome.Failures.GroupBy(static failure => failure.Kind, StringComparer.Ordinal))
        {
            Console.WriteLine($"  {kind.Count()} of {kind.Key}, such as: {kind.First().Text}");
        }
    }

    private static void PrintRow(string name, List<Outcome> ours, List<Outcome> theirs, Func<Outcome, double> read)
    {
        var drain = ours.Select(read).Order().ElementAt(ours.Count / 2);
        var plain = theirs.Select(read).Order().ElementAt(theirs.Count / 2);
        var ratio = plain > 0 ? (drain / plain).ToString("0.00", CultureInfo.InvariantCulture) : "";
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture, $"| {name} | {drain:0.#} ({ours.Max(read):0.#}) | {plain:0.#} ({theirs.Max(read):0.#}) | {ratio} |"));
    }

    private sealed record Failure(string Kind, string Text);

    private sealed record Outcome(int Calls, Failure[] Failures, int Reads, TimeSpan Slowest, TimeSpan Time);
}
