using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Bench.Silos;

namespace Orleans.Bench.Calls;

/// <summary>Measures how fast grains in another process answer.</summary>
internal static class GrainCalls
{
    /// <summary>The argument that starts this program as the silo with the grains. Its ports follow.</summary>
    public const string SiloArgument = "--calls-silo";

    private const int Bytes = 64;
    private const string Cluster = "calls";

    private static readonly int[] AtOnce = [1, 64, 512];
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(4);

    public static async Task<int> MeasureAsync(int runs, CancellationToken cancellationToken)
    {
        var settings = SiloGroup.Settings(1)[0];
        var start = new ProcessStartInfo("dotnet", ["exec", typeof(GrainCalls).Assembly.Location, SiloArgument, Text(settings.SiloPort), Text(settings.GatewayPort)])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        using var silo = Process.Start(start)!;
        try
        {
            await silo.StandardOutput.ReadLineAsync(cancellationToken);
            using var client = BuildClient(settings.GatewayPort);
            await client.StartAsync(cancellationToken);
            await MeasureAsync(client.Services.GetRequiredService<IGrainFactory>(), silo, runs, cancellationToken);
            await client.StopAsync(CancellationToken.None);
        }
        finally
        {
            silo.StandardInput.Close();
            await silo.WaitForExitAsync(CancellationToken.None);
        }

        return 0;
    }

    /// <summary>Runs the silo until its input ends, and answers each line with its time of compilation.</summary>
    public static async Task<int> RunSiloAsync(int siloPort, int gatewayPort)
    {
        using var host = SiloHost.BuildForDevelopment(new SiloSettings(Cluster, Cluster, siloPort, gatewayPort, Address: "127.0.0.1:0", Seeds: []), siloPort);
        await host.StartAsync();
        Console.Out.WriteLine("ready");
        while (await Task.Run(Console.In.ReadLine) is not null)
        {
            Console.Out.WriteLine(Compiler.Seconds);
        }

        await host.StopAsync();
        return 0;
    }

    private static IHost BuildClient(int gatewayPort)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleansClient(client => client.UseLocalhostClustering(gatewayPort, SiloHost.ServiceId, Cluster));
        return builder.Build();
    }

    private static async Task MeasureAsync(IGrainFactory grains, Process silo, int runs, CancellationToken cancellationToken)
    {
        Console.WriteLine("| # | what | N | 1/s | processor time of each, µs | p50, ms | p99, ms |");
        Console.WriteLine("|---|---|---|---|---|---|---|");
        for (var run = 0; run < runs; run++)
        {
            foreach (var atOnce in AtOnce)
            {
                await Compiler.WarmUpAsync(
                    "grain calls", () => CompiledAsync(silo, cancellationToken), () => CallForAsync(grains, atOnce, Compiler.Step, cancellationToken));
                var (before, start) = (ProcessorTime(silo), Stopwatch.GetTimestamp());
                var times = await CallForAsync(grains, atOnce, Duration, cancellationToken);
                var rate = times.Count / Stopwatch.GetElapsedTime(start).TotalSeconds;
                var cost = (ProcessorTime(silo) - before).TotalMicroseconds / times.Count;
                Console.WriteLine(string.Create(
                    CultureInfo.InvariantCulture,
                    $"| 11 | grain call and reply, {Bytes} bytes | {atOnce} | {rate:N0} | {cost:0.0} | {times.Median:0.00} | {times.P99:0.00} |"));
            }
        }
    }

    /// <summary>Calls grains for a while. Each caller has its own grain, so that none waits for another.</summary>
    private static async Task<Latencies> CallForAsync(IGrainFactory grains, int atOnce, TimeSpan duration, CancellationToken cancellationToken)
    {
        var total = Stopwatch.StartNew();
        var all = new Latencies();
        foreach (var own in await Task.WhenAll(Enumerable.Range(0, atOnce).Select(caller => Task.Run(() => CallAsync(grains.GetGrain<IEchoGrain>(caller)), cancellationToken))))
        {
            all.AddRange(own);
        }

        return all;

        async Task<Latencies> CallAsync(IEchoGrain grain)
        {
            var content = new byte[Bytes];
            var latencies = new Latencies();
            while (total.Elapsed < duration && !cancellationToken.IsCancellationRequested)
            {
                var start = Stopwatch.GetTimestamp();
                await grain.EchoAsync(content);
                latencies.AddSince(start);
            }

            return latencies;
        }
    }

    private static async Task<double> CompiledAsync(Process silo, CancellationToken cancellationToken)
    {
        await silo.StandardInput.WriteLineAsync();
        var line = await silo.StandardOutput.ReadLineAsync(cancellationToken) ?? throw new IOException("The silo ended during the warm-up.");
        return Compiler.Seconds + double.Parse(line, CultureInfo.InvariantCulture);
    }

    private static TimeSpan ProcessorTime(Process silo)
    {
        silo.Refresh();
        return Environment.CpuUsage.TotalTime + silo.TotalProcessorTime;
    }

    private static string Text(int port) => port.ToString(CultureInfo.InvariantCulture);
}
