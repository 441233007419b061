using System.Diagnostics;
using System.Globalization;
using System.Net.NetworkInformation;
using System.Security.Cryptography;
using Microsoft.Extensions.Hosting;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Orleans.Bench.Peers;
using Orleans.Bench.Silos;

namespace Orleans.Bench;

/// <summary>Measures the start and the stop of a fourth silo beside idle clients, and their traffic. All share this process, so no compiler counts.</summary>
internal static class Crowds
{
    private const int Silos = 3;
    private const int KeyBytes = 32;
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static async Task<int> MeasureAsync(int runs, CancellationToken cancellationToken)
    {
        using var meters = Sdk.CreateMeterProviderBuilder().AddMeter("Gossip").AddInMemoryExporter(new List<Metric>()).Build();
        using var redis = await RedisServer.StartAsync();
        var key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes));
        Console.WriteLine("| Clients | | start, ms: median (worst) | stop, ms | idle TCP segments a second |\n|---|---|---:|---:|---:|");
        foreach (var clients in new[] { 10, 100 })
        {
            await RunAsync("here", clients, Array.ConvertAll(SiloGroup.Settings(Silos + 1 + runs), silo => silo with { Key = key }), cancellationToken);
            await RunAsync("Redis", clients, Array.ConvertAll(SiloGroup.Settings(Silos + 1 + runs), silo => silo with { Redis = redis.Address }), cancellationToken);
        }

        return 0;
    }

    private static async Task RunAsync(string side, int count, SiloSettings[] settings, CancellationToken cancellationToken)
    {
        var silos = Array.ConvertAll(settings[..Silos], static silo => SiloHost.Build(silo, logs: false));
        var clients = Enumerable.Range(0, count).Select(_ => ClientHost.Build(settings[0])).ToArray();
        try
        {
            await Task.WhenAll(silos.Select(silo => silo.StartAsync(cancellationToken)));
            foreach (var client in clients)
            {
                await client.StartAsync(cancellationToken);
            }

            await Task.Delay(IdleTime, cancellationToken);
            var before = CountSegments();
            await Task.Delay(IdleTime, cancellationToken);
            var segments = (CountSegments() - before) / IdleTime.TotalSeconds;

            List<double> starts = [];
            List<double> stops = [];
            foreach (var added in settings[Silos..])
            {
                using var silo = SiloHost.Build(added, logs: false);
                starts.Add(await TimeAsync(silo.StartAsync, cancellationToken));
                stops.Add(await TimeAsync(silo.StopAsync, cancellationToken));
            }

            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| {count} | {side} | {Describe(starts)} | {Describe(stops)} | {segments:0} |"));
        }
        finally
        {
            await StopAsync(clients);
            await StopAsync(silos);
        }
    }

    /// <summary>It counts all TCP of the machine, or of its network namespace.</summary>
    private static long CountSegments() => IPGlobalProperties.GetIPGlobalProperties().GetTcpIPv4Statistics().SegmentsSent;

    /// <summary>Leaves out the first run, which compiles the code of a stop.</summary>
    private static string Describe(List<double> times)
    {
        var sorted = times.Skip(1).Order().ToList();
        return string.Create(CultureInfo.InvariantCulture, $"{sorted[sorted.Count / 2]:0} ({sorted[^1]:0})");
    }

    private static async Task<double> TimeAsync(Func<CancellationToken, Task> step, CancellationToken cancellationToken)
    {
        await Task.Delay(Pause, cancellationToken);
        var began = Stopwatch.GetTimestamp();
        await step(cancellationToken);
        return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
    }

    private static async Task StopAsync(IHost[] hosts)
    {
        await Task.WhenAll(hosts.Select(static host => host.StopAsync(CancellationToken.None)));
        Array.ForEach(hosts, static host => host.Dispose());
    }
}
