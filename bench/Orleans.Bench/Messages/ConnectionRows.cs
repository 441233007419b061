using System.Globalization;
using Orleans.Bench.Comparison;
using Orleans.Clustering.Gossip;

namespace Orleans.Bench.Messages;

/// <summary>Measures calls of a grain service at each level of <see cref="GrainConnections"/>. Three clusters take turns, in a random order.</summary>
internal static class ConnectionRows
{
    private static readonly Shape[] Shapes = [Shape.Many, Shape.Single, new("64 KB of bytes, 8 at a time", 8, Work.Kilobytes)];

    public static async Task<int> MeasureAsync(int rounds, CancellationToken cancellationToken)
    {
        await using var open = await Site.CreateAsync();
        await using var authenticated = await Site.CreateAsync();
        await using var encrypted = await Site.CreateAsync();
        MessageRows[] clusters =
        [
            await StartAsync(open, GrainConnections.Open),
            await StartAsync(authenticated, GrainConnections.Authenticated),
            await StartAsync(encrypted, GrainConnections.Encrypted),
        ];

        Console.WriteLine("| Calls to three silos | Open, 1/s | Authenticated, ratio (middle half) | Encrypted, ratio (middle half) |");
        Console.WriteLine("|---|---:|---:|---:|");
        foreach (var shape in Shapes)
        {
            List<double[]> rates = [];
            for (var round = 0; round < rounds; round++)
            {
                rates.Add(await PlayRoundAsync(clusters, shape));
            }

            var openRate = Deaths.Median(rates.ConvertAll(static round => round[0]));
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"| {shape.Name} | {openRate:0} | {Ratio(rates, 1)} | {Ratio(rates, 2)} |"));
        }

        return 0;

        async Task<MessageRows> StartAsync(Site site, GrainConnections level)
        {
            site.GrainConnections = level;
            var rows = new MessageRows(site, rounds, cancellationToken);
            await rows.StartAsync(Shapes, Shape.SilosForSizes);
            return rows;
        }
    }

    private static async Task<double[]> PlayRoundAsync(MessageRows[] clusters, Shape shape)
    {
        var rates = new double[clusters.Length];
        foreach (var (index, cluster) in clusters.Index().Shuffle())
        {
            rates[index] = await cluster.MeasureRateAsync(Side.GrainService, shape);
        }

        return rates;
    }

    private static string Ratio(List<double[]> rates, int column)
    {
        var ratios = rates.Select(round => round[column] / round[0]).Order().ToList();
        return string.Create(CultureInfo.InvariantCulture, $"{Deaths.Median(ratios):0.00} ({ratios[ratios.Count / 4]:0.00} to {ratios[ratios.Count * 3 / 4]:0.00})");
    }
}
