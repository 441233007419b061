namespace Gossip.Simulation;

/// <summary>Many seeds of one scenario, with their common results.</summary>
internal sealed class Campaign(string scenario)
{
    /// <summary>The lowest number of seeds with which all expected faults must have happened.</summary>
    private const int SeedsForChance = 50;

    /// <summary>The number of standard deviations that chance exceeds once in a thousand campaigns.</summary>
    private const double ChanceDeviations = 3;

    private readonly Lock _lock = new();
    private double _worstRatio = -1;

    public string Name { get; } = scenario;

    public int Seeds { get; private set; }

    public long Events { get; private set; }

    public FaultCounts Counts { get; } = new();

    /// <summary>The number of runs with differences at the start of the calm.</summary>
    public int Unsettled { get; private set; }

    /// <summary>The number of runs in which rumours missed a member.</summary>
    public int Repaired { get; private set; }

    /// <summary>The longest time of these runs.</summary>
    public TimeSpan LongestRepair { get; private set; }

    /// <summary>The run that came closest to its bound.</summary>
    public RunResult? Slowest { get; private set; }

    public List<RunResult> Violations { get; } = [];

    /// <summary>The processor time of all runs, without other work of the machine.</summary>
    public TimeSpan Busy { get; private set; }

    public TimeSpan Simulated { get; private set; }

    /// <summary>The fault of the campaign as a whole, or null.</summary>
    public string? Emptiness { get; private set; }

    public double EventsPerSecond => Events / Math.Max(Busy.TotalSeconds, double.Epsilon);

    public static Campaign Play(string scenario, ulong firstSeed, int seeds, int jobs, Action<RunResult>? onRun = null, Protection? without = null)
    {
        var campaign = new Campaign(scenario);
        var before = Environment.CpuUsage.TotalTime;
        Parallel.For(0, seeds, new ParallelOptions { MaxDegreeOfParallelism = jobs }, i =>
        {
            var result = ScenarioRun.Play(Scenario.All[scenario](), firstSeed + (ulong)i, without: without);
            campaign.Add(result);
            onRun?.Invoke(result);
        });
        campaign.Busy = Environment.CpuUsage.TotalTime - before;
        campaign.DemandChance();
        return campaign;
    }

    private void Add(RunResult result)
    {
        lock (_lock)
        {
            Seeds++;
            Events += result.Events;
            Simulated += TimeSpan.FromTicks(result.EndedAt);
            Counts.Add(result.Counts);
            Unsettled += result.Converged > TimeSpan.Zero ? 1 : 0;
            if (result.Violation is not null)
            {
                Violations.Add(result);
            }
            else if (result.Repaired)
            {
                Repaired++;
                LongestRepair = result.Converged > LongestRepair ? result.Converged : LongestRepair;
            }
            else if (result.Converged / result.Bound > _worstRatio)
            {
                _worstRatio = result.Converged / result.Bound;
                Slowest = result;
            }
        }
    }

    private void DemandChance()
    {
        try
        {
            if (Seeds < SeedsForChance)
            {
                return;
            }

            var scenario = Scenario.All[Name]();
            ScenarioRun.Demand(scenario.SomeRun, Counts, "the whole campaign");
            // With few runs the share can be exceeded by chance. Only an unlikely excess is a fault.
            var share = scenario.RepairShare;
            if (Repaired > (Seeds * share) + (ChanceDeviations * Math.Sqrt(Seeds * share * (1 - share))))
            {
                throw new ViolationException(
                    ViewAgreement.Rule,
                    $"rumours missed a node in {Repaired} of {Seeds} runs, so that only a view exchange repaired its view");
            }
        }
        catch (ViolationException e)
        {
            Emptiness = e.Message;
        }
    }
}
