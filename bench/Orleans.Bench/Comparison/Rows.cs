using System.Diagnostics;
using System.Globalization;
using Orleans.Bench.Messages;
using Orleans.Bench.Silos;

namespace Orleans.Bench.Comparison;

/// <summary>Measures silos beside Microsoft's Redis clustering. The two sides take turns.</summary>
internal sealed class Rows(int runs, CancellationToken cancellationToken)
{
    private const int FailingSilos = 4;
    private const int StartingSilos = 10;
    private const int RoundsOfEachRun = 4;
    private const string Grains = "100";

    /// <summary>The time before a failure. It lets the cluster settle, and Orleans adapt the timeout of its probes.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(30);

    public static string[] Names { get; } = ["kill", "host", "tuned", "beside-kill", "beside-host", "beside-tuned", "start", "tag"];

    public async Task<int> MeasureAsync(IEnumerable<string> names)
    {
        Console.WriteLine("| What | here | peer | ratio |\n|---|---:|---:|---:|");
        foreach (var name in names)
        {
            await (name switch
            {
                "kill" => CompareAsync("silo killed, until all grains answer, s", (isPeer, run) => FailAsync(isPeer, run, losesHost: false)),
                "host" => CompareAsync("host lost, until all grains answer, s", (isPeer, run) => FailAsync(isPeer, run, losesHost: true)),
                "tuned" => CompareAsync("host lost, both without EnableConnectionLivenessCheck, s", (isPeer, run) => FailAsync(isPeer, run, losesHost: true, isTuned: true)),
                "beside-kill" => CompareAsync("silo killed, Redis with and without AddGossip, s", (isPeer, run) => FailAsync(usesRedis: true, run, losesHost: false, addsGossip: !isPeer)),
                "beside-host" => CompareAsync("host lost, Redis with and without AddGossip, s", (isPeer, run) => FailAsync(usesRedis: true, run, losesHost: true, addsGossip: !isPeer)),
                "beside-tuned" => CompareAsync("host lost, Redis with and without AddGossip, both without EnableConnectionLivenessCheck, s", (isPeer, run) => FailAsync(usesRedis: true, run, losesHost: true, isTuned: true, addsGossip: !isPeer)),
                "start" => CompareAsync("ten silos start, until each sees all as active, s", (isPeer, _) => StartAsync(isPeer)),
                _ => MessageRows.MeasureAsync(runs * RoundsOfEachRun, cancellationToken),
            });
        }

        return 0;
    }

    private async Task<double> FailAsync(bool usesRedis, int run, bool losesHost, bool isTuned = false, bool addsGossip = false)
    {
        var victim = run % (FailingSilos - 1); // each voter in turn
        await using var site = await Site.CreateAsync();
        (site.IgnoresConnections, site.AddsGossip) = (isTuned, addsGossip);
        await site.StartAsync(FailingSilos, usesRedis, victim, cancellationToken);
        var caller = site.Silos[^1];
        if (await caller.AskAsync<int>(Verb.CallAll, cancellationToken, Grains) != FailingSilos)
        {
            throw new InvalidOperationException("A silo got no grain, so its failure would show nothing. Measure again.");
        }

        await Task.Delay(Rest + TimeSpan.FromSeconds(5 * Random.Shared.NextDouble()), cancellationToken); // at a random phase of Orleans' probes
        var clock = Stopwatch.StartNew();
        await (losesHost ? site.CutAsync() : Task.CompletedTask);
        await site.Silos[victim].KillAsync();
        await caller.AskAsync<int>(Verb.CallAll, cancellationToken, Grains);
        return clock.Elapsed.TotalSeconds;
    }

    private async Task<double> StartAsync(bool usesRedis)
    {
        await using var site = await Site.CreateAsync();
        return (await site.StartAsync(StartingSilos, usesRedis, remote: -1, cancellationToken)).TotalSeconds;
    }

    private async Task CompareAsync(string what, Func<bool, int, Task<double>> measure)
    {
        List<double> ours = [], theirs = [];
        for (var run = 0; run < runs; run++)
        {
            ours.Add(await measure(false, run));
            theirs.Add(await measure(true, run));
            var load = (await File.ReadAllTextAsync("/proc/loadavg", cancellationToken)).Split(' ')[0];
            await Console.Error.WriteLineAsync($"run {run + 1}: {Format(ours[^1])} and {Format(theirs[^1])}, at a load of {load}");
        }

        var ratio = Deaths.Median([.. ours.Zip(theirs, static (one, other) => one / other)]);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| {what} | {Describe(ours)} | {Describe(theirs)} | {ratio:0.00} |"));

        static string Describe(List<double> samples) => $"{Format(Deaths.Median(samples))} ({Format(samples.Max())})";

        static string Format(double value) => value.ToString("0.0", CultureInfo.InvariantCulture);
    }
}
