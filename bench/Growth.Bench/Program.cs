using System.Globalization;
using Growth.Bench;
using OpenTelemetry;
using OpenTelemetry.Metrics;

var ways = args.Where(static word => Enum.GetNames<Way>().Contains(word, StringComparer.OrdinalIgnoreCase)).ToList();
var scale = 1.0;
var words = args.Except(ways).ToList();
if (words is [var first, ..] && double.TryParse(first, CultureInfo.InvariantCulture, out var given))
{
    scale = given;
    words.RemoveAt(0);
}

var jobs = Job.All.Where(job => words.Count == 0 || words.Exists(word => job.Name.Contains(word, StringComparison.Ordinal))).ToList();
if (jobs.Count == 0 || scale <= 0)
{
    await Console.Error.WriteLineAsync($"""
        usage: [SCALE] [WAY...] [WORD...]
        Measures each job at its usual size times SCALE, and at ten times that.
        WAY is one of: {string.Join(' ', Enum.GetNames<Way>())}. Beside needs redis-server. WORD selects the jobs whose name has it.
        """);
    return 2;
}

using var meters = Sdk.CreateMeterProviderBuilder().AddMeter("Gossip").AddInMemoryExporter(new List<Metric>()).Build();
List<Row> rows = [];
Console.WriteLine(Row.Header);
foreach (var way in ways.Count == 0 ? Enum.GetValues<Way>() : ways.Select(static name => Enum.Parse<Way>(name, ignoreCase: true)))
{
    await using var site = new Site(way);
    await site.StartAsync();
    foreach (var job in jobs.Where(job => job.Ways.Contains(way)))
    {
        rows.Add(await Row.MeasureAsync(job, site, Math.Clamp((int)(job.Size * scale), 1, job.MaxSize)).WaitAsync(TimeSpan.FromMinutes(2)));
        Console.WriteLine(rows[^1]);
    }
}

Console.WriteLine($"\nThe largest gaps:\n\n{Row.Header}");
rows.OrderByDescending(static row => row.Gap).Take(8).ToList().ForEach(Console.WriteLine);
return 0;
