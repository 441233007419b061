using System.Globalization;
using Orleans.Bench.Peers;
using Orleans.Bench.Silos;

namespace Orleans.Bench.Placement;

/// <summary>Measures calls to new and to active grains in two clusters, of which one calls <c>AddGossipPlacement</c>.</summary>
internal sealed class PlacementCost(RedisCluster ours, RedisCluster control, CancellationToken cancellationToken)
{
    private const int Silos = 3;

    private static readonly Row[] Rows =
    [
        new("no cordon", typeof(AnywhereGrain), Verb.Uncordon, Receivers: Silos),
        new("one silo cordoned", typeof(BesideCordonGrain), Verb.Cordon, Receivers: Silos - 1),
        new("[RequireTagFrom]", typeof(TaggedGrain), Verb.Uncordon, Receivers: Silos - 1),
        new("active grains", typeof(ActiveGrain), Verb.Uncordon, Receivers: 0),
    ];

    public static async Task<int> MeasureAsync(int rounds, CancellationToken cancellationToken)
    {
        using var table = await RedisServer.StartAsync();
        await using var ours = new RedisCluster(table);
        await using var control = new RedisCluster(table);
        await ours.StartAsync(CreateSettings(addsPlacement: true), cancellationToken);
        await control.StartAsync(CreateSettings(addsPlacement: false), cancellationToken);
        var cost = new PlacementCost(ours, control, cancellationToken);
        Console.WriteLine("| Calls | with | without | ratio (95 % interval) |\n|---|---:|---:|---:|");
        foreach (var row in Rows)
        {
            await cost.MeasureRowAsync(row, rounds);
        }

        return 0;
    }

    /// <summary>The control's last silo lacks the classes that a cordon or a tag keeps off ours. So the same silos receive the grains.</summary>
    private static SiloSettings[] CreateSettings(bool addsPlacement)
    {
        var all = Array.ConvertAll(SiloGroup.Settings(Silos), silo => silo with { AddsGossip = true, AddsPlacement = addsPlacement, Tags = [TaggedGrain.Tag] });
        all[^1] = all[^1] with { Tags = [], MissingClasses = addsPlacement ? [] : [nameof(BesideCordonGrain), nameof(TaggedGrain)] };
        return all;
    }

    private static void Print(string name, List<Pair> pairs, Func<Cost, double> read)
    {
        var middle = pairs.Count / 2;
        var placed = pairs.Select(pair => read(pair.Ours)).Order().ElementAt(middle);
        var plain = pairs.Select(pair => read(pair.Control)).Order().ElementAt(middle);
        var ratios = pairs.Select(pair => read(pair.Ours) / read(pair.Control)).Order().ToArray();

        // The rank of the true median is binomial, and two of its standard deviations are the root of the count.
        var outside = Math.Max(0, middle - (int)Math.Ceiling(Math.Sqrt(pairs.Count)));
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {name} | {placed:0.0} | {plain:0.0} | {ratios[middle]:0.000} ({ratios[outside]:0.000} to {ratios[^(outside + 1)]:0.000}) |"));
    }

    private async Task MeasureRowAsync(Row row, int rounds)
    {
        await ours.Silos[^1].AskAsync<bool>(row.Order, cancellationToken);
        await Compiler.WarmUpAsync(row.Name, ReadCompiledAsync, () => PlayTwoPairsAsync(row));
        List<Pair> pairs = [];
        for (var round = 0; round < rounds; round++)
        {
            pairs.AddRange(await PlayTwoPairsAsync(row));
        }

        if (pairs.Exists(pair => pair.Ours.Receivers != row.Receivers || pair.Control.Receivers != row.Receivers))
        {
            throw new InvalidOperationException($"The grains of the row '{row.Name}' were not on {row.Receivers} silos. Check their placement.");
        }

        Print($"{row.Name}, calls a second", pairs, static cost => cost.Rate);
        Print($"{row.Name}, µs of processor time", pairs, static cost => cost.Microseconds);
    }

    private async Task<double> ReadCompiledAsync() =>
        await ours.SumAsync(Verb.Compiled, cancellationToken) + await control.SumAsync(Verb.Compiled, cancellationToken);

    /// <summary>Each side goes first once, so that a drift of the machine favours neither.</summary>
    private async Task<Pair[]> PlayTwoPairsAsync(Row row)
    {
        var oursFirst = await PlayAsync(ours, row);
        var controlFirst = await PlayAsync(control, row);
        var controlSecond = await PlayAsync(control, row);
        var oursSecond = await PlayAsync(ours, row);
        return [new Pair(oursFirst, controlFirst), new Pair(oursSecond, controlSecond)];
    }

    private async Task<Cost> PlayAsync(RedisCluster cluster, Row row)
    {
        var before = await cluster.SumAsync(Verb.ProcessorTime, cancellationToken);
        var seconds = await cluster.Silos[0].AskAsync<double>(Verb.CallNew, cancellationToken, row.GrainClass.FullName!);
        var used = await cluster.SumAsync(Verb.ProcessorTime, cancellationToken) - before;
        var hosted = await Task.WhenAll(cluster.Silos.Select(silo => silo.AskAsync<int>(Verb.DeactivateNew, cancellationToken)));
        var calls = FirstCalls.CallsFor(row.GrainClass.FullName);
        return new Cost(calls / seconds, used / calls, hosted.Count(static grains => grains > 0));
    }

    private sealed record Row(string Name, Type GrainClass, string Order, int Receivers);

    private sealed record Cost(double Rate, double Microseconds, int Receivers);

    private sealed record Pair(Cost Ours, Cost Control);
}
