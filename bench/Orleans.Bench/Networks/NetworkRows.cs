namespace Orleans.Bench.Networks;

/// <summary>Compares writes to the store with those to etcd and with grain calls, under latency, packet loss and a low bandwidth.</summary>
internal static class NetworkRows
{
    private static readonly WriteLoad Small = new(Bytes: 100, Callers: 4, PauseMs: 200);

    private static readonly (string Name, LinkQuality Link, WriteLoad Load)[] Rows =
    [
        ("100 ms", new(100), Small with { Callers = 1, Seconds = 7 }),
        ("2 ms, 10 % loss", new(2, LossPercent: 10), Small),
        ("30 ms, 5 % loss", new(30, LossPercent: 5), Small),
        ("100 ms, 5 % loss", new(100, LossPercent: 5), Small),
        ("2 ms, 10 Mbit/s, 200 x 2 KB", new(2, Mbit: 10), new(Bytes: 2000, Callers: 200) { Seconds = 10 }),
        ("100 ms, 100 Mbit/s, 500 KB", new(100, Mbit: 100), new(Bytes: 500_000) { Seconds = 10 }),
    ];

    public static async Task<int> MeasureAsync(CancellationToken cancellationToken)
    {
        await using var store = new NetworkSite(WriteTarget.Store, cancellationToken);
        await using var etcd = new NetworkSite(WriteTarget.Etcd, cancellationToken);
        await using var grains = new NetworkSite(WriteTarget.Grain, cancellationToken);
        NetworkSite[] sites = [store, etcd, grains];
        foreach (var site in sites)
        {
            await site.StartAsync();
        }

        Console.WriteLine("Each cell has the figures of the store, of etcd and of grain calls.");
        Console.WriteLine("| Network | round trips | slowest call, s | failures | bytes sent for a byte |\n|---|---:|---:|---:|---:|");
        foreach (var (name, link, load) in Rows)
        {
            var runs = await Task.WhenAll(sites.Select(site => site.MeasureAsync(link, load, inTurn: link.LossPercent == 0)));
            var sides = runs.Select(run => Describe(run.Results, run.Bytes, link, load)).ToList();
            var cells = Enumerable.Range(0, sides[0].Length).Select(column => string.Join(" / ", sides.Select(side => side[column])));
            Console.WriteLine($"| {name} | {string.Join(" | ", cells)} |");
        }

        return 0;
    }

    private static string[] Describe(WriteResult[] results, double bytes, LinkQuality link, WriteLoad load)
    {
        var times = results.SelectMany(static result => result.Times).Order().DefaultIfEmpty(double.NaN).ToList();
        var roundTrips = times[times.Count / 2] / link.RoundTripMs;
        return [Format(roundTrips), Format(times[^1] / 1000), $"{results.Sum(static result => result.Failures)}", Format(bytes / times.Count / load.Bytes)];
    }

    private static string Format(double figure) => figure < 10 ? $"{figure:F1}" : $"{figure:F0}";
}
