using System.Globalization;

namespace Growth.Bench;

/// <summary>What all nodes together have spent on some work: processor time, and allocated memory.</summary>
internal readonly record struct Cost(double Milliseconds, double MiB)
{
    public static async Task<Cost> OfAsync(Func<Task> work)
    {
        GC.Collect(); // or the garbage of the preparation would count
        var bytes = GC.GetTotalAllocatedBytes(precise: true);
        var time = Environment.CpuUsage.TotalTime;
        await work();
        return new((Environment.CpuUsage.TotalTime - time).TotalMilliseconds, (GC.GetTotalAllocatedBytes(precise: true) - bytes) / 1024.0 / 1024);
    }
}

/// <summary>The costs of a job at its usual size, and at ten times that.</summary>
internal sealed record Row(Job Job, Way Way, int Size, Cost Usual, Cost Tenfold)
{
    public const string Header = "| Way | Job | N | ms | MiB | time | bytes | needed |\n|---|---|--:|--:|--:|--:|--:|--:|";

    /// <summary>By how much the time or the bytes grow faster than the job.</summary>
    public double Gap => Math.Max(Time, Bytes) / (int)Job.Need;

    private double Time => Tenfold.Milliseconds / Usual.Milliseconds;

    private double Bytes => Tenfold.MiB / Usual.MiB;

    public static async Task<Row> MeasureAsync(Job job, Site site, int size)
    {
        await job.RunAsync(site, size); // compiles the code
        var usual = await job.RunAsync(site, size);
        return new Row(job, site.Way, size, usual, await job.RunAsync(site, 10 * size));
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"| {Way} | {Job.Name} | {Size} | {Usual.Milliseconds:0} | {Usual.MiB:0.0} | ×{Time:0.0} | ×{Bytes:0.0} | ×{(int)Job.Need} |");
}
