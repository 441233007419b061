using System.Diagnostics;
using System.Globalization;

namespace Gossip.Simulation.Registers;

/// <summary>Runs many seeds, and summarises the results.</summary>
internal sealed class RegisterCampaign
{
    /// <summary>The interval of the seeds whose faults all pass.</summary>
    private const int PassingEvery = 8;

    private readonly Lock _lock = new();

    public RegisterCounts Counts { get; } = new();

    public List<RegisterResult> Violations { get; } = [];

    public int Seeds { get; private set; }

    /// <summary>The seeds with too few events to prove anything.</summary>
    public int Vacuous { get; private set; }

    public long Events { get; private set; }

    /// <summary>The sum of the hashes of all runs, so their order does not matter.</summary>
    public ulong Hash { get; private set; }

    public static RegisterCampaign Play(ulong firstSeed, int seeds, int jobs, string? bugName = null, bool isLarge = false)
    {
        var campaign = new RegisterCampaign();
        Parallel.For(0, seeds, new ParallelOptions { MaxDegreeOfParallelism = jobs }, i =>
        {
            var seed = firstSeed + (ulong)i;
            var bug = bugName is null ? null : RegisterBug.All[bugName]();
            var setup = bug?.Draw(seed) ?? (seed % PassingEvery == 0 ? RegisterRun.DrawPassingFaults(seed) : RegisterRun.Draw(seed));
            var result = RegisterRun.Play(isLarge ? setup with { IsLarge = true } : setup, bug);
            lock (campaign._lock)
            {
                campaign.Seeds++;
                campaign.Events += result.Events;
                campaign.Hash += result.Hash;
                campaign.Counts.Add(result.Counts);
                if (result.Violation is { Rule: RegisterRun.NonVacuity })
                {
                    campaign.Vacuous++;
                }
                else if (result.Violation is not null)
                {
                    campaign.Violations.Add(result);
                }
            }
        });
        return campaign;
    }

    /// <summary>Runs as a command: first seed, number of seeds, jobs, and a bug to inject.</summary>
    public static int Run(ReadOnlySpan<string> arguments, bool isLarge = false)
    {
        var first = ulong.Parse(arguments[0], CultureInfo.InvariantCulture);
        var seeds = int.Parse(arguments[1], CultureInfo.InvariantCulture);
        var begun = Stopwatch.GetTimestamp();
        var campaign = Play(
            first,
            seeds,
            arguments.Length > 2 ? int.Parse(arguments[2], CultureInfo.InvariantCulture) : Environment.ProcessorCount,
            arguments.Length > 3 ? arguments[3] : null,
            isLarge);
        foreach (var result in campaign.Violations.OrderBy(result => result.Seed))
        {
            Console.WriteLine($"VIOLATION register seed {result.Seed}: {result.Violation!.Message}");
        }

        var time = Stopwatch.GetElapsedTime(begun);
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{campaign.Seeds} seeds, {campaign.Vacuous} of them with too little to count, {campaign.Violations.Count} violations, "
            + $"{campaign.Events} events in {time.TotalSeconds:F1} s: {campaign.Counts}"));
        Console.WriteLine($"hash {campaign.Hash:x16}");
        return campaign.Violations.Count > 0 ? 1 : 0;
    }
}
