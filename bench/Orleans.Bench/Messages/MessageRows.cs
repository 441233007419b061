using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Orleans.Bench.Comparison;
using Orleans.Bench.Silos;

namespace Orleans.Bench.Messages;

/// <summary>
/// Measures a message to five silos beside calls of a grain service. Two rounds of the same side can differ by half, so rounds are many and short, in a
/// random order. A ratio is the median over pairs of neighbouring rounds.
/// </summary>
internal sealed class MessageRows(Site site, int rounds, CancellationToken cancellationToken)
{
    /// <summary>The metrics record the first calls of each second in full, so a shorter round would overstate their cost.</summary>
    private static readonly TimeSpan RoundTime = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan WarmUpTime = TimeSpan.FromMilliseconds(250);
    private static readonly Side[] Sides = Enum.GetValues<Side>();

    public static async Task<int> MeasureAsync(int rounds, CancellationToken cancellationToken)
    {
        PrintHead("A message to five silos");
        await using (var site = await Site.CreateAsync())
        {
            var rows = new MessageRows(site, rounds, cancellationToken);
            await rows.CompareAsync(Shape.Plain, Shape.Silos);
            await rows.CompareBlockingAsync();
        }

        await CompareBesideTlsAsync(Shape.Plain, Shape.Silos, rounds, cancellationToken);
        return 0;
    }

    public static async Task<int> MeasureSizesAsync(int rounds, CancellationToken cancellationToken)
    {
        PrintHead("A message to three silos, 8 at a time");
        await using (var site = await Site.CreateAsync())
        {
            await new MessageRows(site, rounds, cancellationToken).CompareAsync(Shape.Sizes, Shape.SilosForSizes);
        }

        await CompareBesideTlsAsync(Shape.Sizes, Shape.SilosForSizes, rounds, cancellationToken);
        return 0;
    }

    public static async Task<int> MeasureFilteredAsync(int rounds, CancellationToken cancellationToken)
    {
        foreach (var filters in new[] { CallFilters.Incoming, CallFilters.Both })
        {
            PrintHead($"A message to five silos with call filters: {filters}");
            await using var site = await Site.CreateAsync();
            site.Filters = filters;
            await new MessageRows(site, rounds, cancellationToken).CompareAsync([Shape.Many, Shape.Few, Shape.Single], Shape.Silos);
        }

        return 0;
    }

    public async Task StartAsync(Shape[] shapes, int silos)
    {
        await site.StartAsync(silos, usesRedis: false, remote: -1, cancellationToken);
        await Compiler.WarmUpAsync($"a message to {silos} silos", () => SumAsync(Verb.Compiled), () => PlayEachAsync(shapes, WarmUpTime));
    }

    /// <summary>Plays one round, and returns its calls a second.</summary>
    public async Task<double> MeasureRateAsync(Side side, Shape shape) => (await PlayAsync(side, shape, RoundTime)).Rate;

    private static async Task CompareBesideTlsAsync(Shape[] shapes, int silos, int rounds, CancellationToken cancellationToken)
    {
        Console.WriteLine();
        PrintHead("The same beside Orleans' TLS");
        await using var site = await Site.CreateAsync();
        site.Certificate = SiloTls.CreateCertificate();
        await new MessageRows(site, rounds, cancellationToken).CompareAsync(shapes, silos);
    }

    private static void PrintHead(string title)
    {
        Console.WriteLine($"| {title} | here, 1/s | peer, 1/s | ratio (middle half) | packets a call | µs of processor time a call | KB a call |");
        Console.WriteLine("|---|---:|---:|---:|---:|---:|---:|");
    }

    private static void Print(Shape shape, IEnumerable<Sample> samples)
    {
        var ours = samples.Where(static sample => sample.Side == Side.Gossip).ToList();
        var theirs = samples.Where(static sample => sample.Side == Side.GrainService).ToList();
        var ratios = ours.Zip(theirs, static (one, other) => one.Rate / other.Rate).Order().ToList();
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"| {shape.Name} | {Median(ours, static s => s.Rate):0} | {Median(theirs, static s => s.Rate):0} "
            + $"| {Deaths.Median(ratios):0.00} ({ratios[ratios.Count / 4]:0.00} to {ratios[ratios.Count * 3 / 4]:0.00}) "
            + $"| {Median(ours, static s => s.Packets):0.00} and {Median(theirs, static s => s.Packets):0.00} "
            + $"| {Median(ours, static s => s.Microseconds):0} and {Median(theirs, static s => s.Microseconds):0} "
            + $"| {Median(ours, static s => s.Kilobytes):0.0} and {Median(theirs, static s => s.Kilobytes):0.0} |"));

        static double Median(List<Sample> side, Converter<Sample, double> read) => Deaths.Median(side.ConvertAll(read));
    }

    private async Task CompareAsync(Shape[] shapes, int silos)
    {
        await StartAsync(shapes, silos);
        List<Sample> samples = [];
        for (var round = 0; round < rounds; round++)
        {
            samples.AddRange(await PlayEachAsync(shapes, RoundTime));
        }

        foreach (var shape in shapes)
        {
            Print(shape, samples.Where(sample => sample.Shape == shape));
        }
    }

    private async Task CompareBlockingAsync()
    {
        foreach (var side in Sides)
        {
            await AskAsync(side); // compiles the code of the blocking message
            List<double> delays = [];
            for (var round = 0; round < rounds; round++)
            {
                await PlayAsync(side, Shape.Many, WarmUpTime); // the worst case: after quick handlers, one thread runs them all
                delays.Add(await AskAsync(side));
            }

            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"{side}: beside a handler that blocks, calls take {Deaths.Median(delays):0.0} ms, and at most {delays.Max():0.0} ms."));
        }

        Task<double> AskAsync(Side side) => site.Silos[0].AskAsync<double>(Verb.SendAroundBlock, cancellationToken, side.ToString());
    }

    private async Task<List<Sample>> PlayEachAsync(Shape[] shapes, TimeSpan time)
    {
        List<Sample> samples = [];
        foreach (var shape in shapes.Shuffle())
        {
            foreach (var side in Sides.Shuffle())
            {
                samples.Add(await PlayAsync(side, shape, time));
            }
        }

        return samples;
    }

    private async Task<Sample> PlayAsync(Side side, Shape shape, TimeSpan time)
    {
        var round = JsonSerializer.Serialize(new Round(side, shape, time));
        var microsecondsBefore = await SumAsync(Verb.ProcessorTime);
        var before = site.CountTraffic();
        var clock = Stopwatch.StartNew();
        var counts = await Task.WhenAll(site.Silos.Take(shape.SendingSilos).Select(silo => silo.AskAsync<double>(Verb.Send, cancellationToken, round)));
        var seconds = clock.Elapsed.TotalSeconds;
        var after = site.CountTraffic();
        var microseconds = await SumAsync(Verb.ProcessorTime) - microsecondsBefore;
        var calls = counts.Sum();
        return new Sample(side, shape, calls / seconds, (after.Packets - before.Packets) / calls, microseconds / calls, (after.Bytes - before.Bytes) / calls / 1024);
    }

    private async Task<double> SumAsync(string verb) => (await Task.WhenAll(site.Silos.Select(silo => silo.AskAsync<double>(verb, cancellationToken)))).Sum();

    /// <summary>One round: its calls a second, and what all silos together spend on each call.</summary>
    private sealed record Sample(Side Side, Shape Shape, double Rate, double Packets, double Microseconds, double Kilobytes);
}
