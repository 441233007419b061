using System.Diagnostics;
using System.Globalization;
using Orleans.Bench.Messages;
using Orleans.Bench.Silos;

namespace Orleans.Bench.Comparison;

/// <summary>Measures silos beside Microsoft's Redis clustering. The two sides of a row take turns, and the failures run side by side.</summary>
internal sealed class Rows(int runs, CancellationToken cancellationToken)
{
    private const int FailingSilos = 4;
    private const int StartingSilos = 10;
    private const int RoundsOfEachRun = 4;
    private const string Grains = "100";

    /// <summary>The time before a failure. It lets the cluster settle, and Orleans adapt the timeout of its probes.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(30);

    /// <summary>How long a container's address outlasts its process.</summary>
    private static readonly TimeSpan ContainerRemoval = TimeSpan.FromMilliseconds(50);

    /// <summary>How long no other cluster starts or fails after a failure. One that lasts longer waits for Orleans' probes.</summary>
    private static readonly TimeSpan Undisturbed = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RecommendedDeathVotes = TimeSpan.FromSeconds(3);

    private static readonly Dictionary<string, FailureRow> Failures = new(StringComparer.Ordinal)
    {
        ["kill"] = new(Failure.Kill),
        ["container"] = new(Failure.Container),
        ["pause"] = new(Failure.Pause),
        ["host"] = new(Failure.LostHost),
        ["tuned"] = new(Failure.LostHost) { IgnoresConnections = true },
        ["votes"] = new(Failure.LostHost) { HasDeathVotes = true },
        ["votes-tuned"] = new(Failure.LostHost) { HasDeathVotes = true, IgnoresConnections = true },
        ["beside-kill"] = new(Failure.Kill) { KeepsRedis = true },
        ["beside-container"] = new(Failure.Container) { KeepsRedis = true },
        ["beside-pause"] = new(Failure.Pause) { KeepsRedis = true },
        ["beside-host"] = new(Failure.LostHost) { KeepsRedis = true },
        ["beside-tuned"] = new(Failure.LostHost) { KeepsRedis = true, IgnoresConnections = true },
        ["beside-votes"] = new(Failure.LostHost) { KeepsRedis = true, HasDeathVotes = true },
        ["beside-votes-tuned"] = new(Failure.LostHost) { KeepsRedis = true, HasDeathVotes = true, IgnoresConnections = true },
    };

    public static string[] Names { get; } = [.. Failures.Keys, "others", "beside-others", "start", "tag"];

    public async Task<int> MeasureAsync(string[] names)
    {
        Console.WriteLine("| What | here | peer | ratio |\n|---|---:|---:|---:|");
        using var processors = new Processors(cancellationToken);
        await Task.WhenAll(names.Except(["start", "tag"], StringComparer.Ordinal).Select(name => CompareFailureAsync(name, processors)));
        if (names.Contains("start", StringComparer.Ordinal))
        {
            await CompareAsync("ten silos start, until each sees all as active, s", (isPeer, _) => StartAsync(isPeer));
        }

        return names.Contains("tag", StringComparer.Ordinal) ? await MessageRows.MeasureAsync(runs * RoundsOfEachRun, cancellationToken) : 0;
    }

    private Task CompareFailureAsync(string name, Processors processors) => Failures.TryGetValue(name, out var row)
        ? CompareAsync($"{name}, until all grains answer, s", (isPeer, run) => MeasureFailureAsync(row, isPeer, run, processors))
        : CompareAsync(
            $"{name}, failed of 3000 calls that do not need the lost host", (isPeer, run) => CountFailedCallsAsync(name != "others", isPeer, run, processors));

    private async Task<double> MeasureFailureAsync(FailureRow row, bool isPeer, int run, Processors processors)
    {
        var victim = run % (FailingSilos - 1); // each voter in turn
        await using var site = await Site.CreateAsync();
        var hasDeathVotes = row.HasDeathVotes && !isPeer;
        site.DeathVotesAfter = hasDeathVotes ? RecommendedDeathVotes : null;
        site.IgnoresConnections = row.IgnoresConnections && !hasDeathVotes;
        site.AddsGossip = row.KeepsRedis && !isPeer;
        var silosWithGrains = await processors.UseAsync(Timeout.InfiniteTimeSpan, async () =>
        {
            await site.StartAsync(FailingSilos, usesRedis: row.KeepsRedis || isPeer, victim, cancellationToken);
            return await site.Silos[^1].AskAsync<int>(Verb.CallAll, cancellationToken, Grains);
        });
        if (silosWithGrains != FailingSilos)
        {
            throw new InvalidOperationException("A silo got no grain, so its failure would show nothing. Measure again.");
        }

        await RestAsync();
        return await processors.UseAsync(Undisturbed, async () =>
        {
            var clock = Stopwatch.StartNew();
            await InflictAsync(row.Failure, site, site.Silos[victim]);
            await site.Silos[^1].AskAsync<int>(Verb.CallAll, cancellationToken, Grains);
            return clock.Elapsed.TotalSeconds;
        });
    }

    private async Task<double> CountFailedCallsAsync(bool keepsRedis, bool isPeer, int run, Processors processors)
    {
        var victim = run % (FailingSilos - 1);
        await using var site = await Site.CreateAsync();
        site.AddsGossip = keepsRedis && !isPeer;
        await processors.UseAsync(Timeout.InfiniteTimeSpan, async () =>
        {
            await site.StartAsync(FailingSilos, usesRedis: keepsRedis || isPeer, victim, cancellationToken);
            var address = await site.Silos[victim].AskAsync<string>(Verb.Address, cancellationToken);
            return await site.Silos[^1].AskAsync<int>(Verb.PrepareBystanders, cancellationToken, address);
        });
        await RestAsync();
        var failed = await processors.UseAsync(Undisturbed, async () =>
        {
            await InflictAsync(Failure.LostHost, site, site.Silos[victim]);
            return await site.Silos[^1].AskAsync<List<FailedCall>>(Verb.CallBystanders, cancellationToken);
        });
        var kinds = failed.GroupBy(static call => call.Kind, StringComparer.Ordinal)
            .Select(static kind => string.Create(CultureInfo.InvariantCulture, $"{kind.Key} {kind.Count()}, until {kind.Last().Second:0.0} s"));
        await Console.Error.WriteLineAsync(string.Join("; ", kinds));
        return failed.Count;
    }

    /// <summary>Ends at a random phase of Orleans' probes.</summary>
    private Task RestAsync() => Task.Delay(Rest + TimeSpan.FromSeconds(5 * Random.Shared.NextDouble()), cancellationToken);

    private async Task InflictAsync(Failure failure, Site site, SiloProcess victim)
    {
        switch (failure)
        {
            case Failure.Kill:
                await victim.KillAsync();
                break;
            case Failure.Container:
                await victim.KillAsync();
                await Task.Delay(ContainerRemoval, cancellationToken);
                await site.CutAsync();
                break;
            case Failure.Pause:
                await victim.SignalAsync("STOP");
                break;
            case Failure.LostHost:
                await site.CutAsync();
                await victim.KillAsync();
                break;
        }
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
            await Console.Error.WriteLineAsync($"{what}, run {run + 1}: {Format(ours[^1])} and {Format(theirs[^1])}, at a load of {load}");
        }

        var ratio = Deaths.Median([.. ours.Zip(theirs, static (one, other) => one / other)]);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| {what} | {Describe(ours)} | {Describe(theirs)} | {ratio:0.00} |"));

        static string Describe(List<double> samples) => $"{Format(Deaths.Median(samples))} ({Format(samples.Max())})";

        static string Format(double value) => value.ToString("0.0", CultureInfo.InvariantCulture);
    }
}
