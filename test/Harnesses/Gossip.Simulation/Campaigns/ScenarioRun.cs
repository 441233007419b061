using Gossip.Primitives;

namespace Gossip.Simulation;

/// <summary>The result of one seed of one scenario.</summary>
internal sealed record RunResult
{
    public required string Scenario { get; init; }

    public required ulong Seed { get; init; }

    public required ulong Hash { get; init; }

    public required int Nodes { get; init; }

    public required long Events { get; init; }

    /// <summary>The virtual time at the end, in ticks.</summary>
    public required long EndedAt { get; init; }

    public required FaultCounts Counts { get; init; }

    /// <summary>The time from the start of the calm until all nodes agreed, and its bound.</summary>
    public TimeSpan Converged { get; init; }

    public TimeSpan Bound { get; init; }

    /// <summary>Whether rumours missed a member, so that it took longer than the bound, until the next view exchange.</summary>
    public bool Repaired => Converged > Bound;

    public ViolationException? Violation { get; init; }
}

/// <summary>Runs one seed of a scenario: faults, calm, agreement, and the proof that the expected faults happened.</summary>
internal static class ScenarioRun
{
    public const string NonVacuity = "non-vacuity";
    public const string NoException = "no-exception";

    /// <summary>The number of probe intervals for which an agreement must last.</summary>
    private const int LastingIntervals = 5;

    /// <param name="scenario">A fresh scenario.</param>
    /// <param name="seed">The seed, which determines the run.</param>
    /// <param name="trace">The output for the trace, or null.</param>
    /// <param name="bug">Puts a bug into the world, for tests of the checks.</param>
    /// <param name="without">The protection that is removed, if any.</param>
    public static RunResult Play(Scenario scenario, ulong seed, TextWriter? trace = null, Action<SimWorld>? bug = null, Protection? without = null)
    {
        var setup = scenario.Draw(seed, new SeededRandom(~seed));
        var world = new SimWorld(without is { } lacking ? Protections.Without(lacking, setup) : setup, trace);
        TimeSpan bound = default, converged = default;
        ViolationException? violation = null;
        try
        {
            bug?.Invoke(world);
            if (without is { } disabled)
            {
                Protections.Disable(disabled, world);
            }

            bound = scenario.Play(world);
            world.Trace.Note("the calm begins");
            var patience = bound + new ConvergenceBounds(world).Repair;
            converged = ViewAgreement.Await(world, patience);
            world.Trace.Note("all agree");
            world.FalseDeathsForbidden = true;
            ViewAgreement.DemandLasting(world, world.Setup.Timing.ProbeInterval * LastingIntervals, patience);
            scenario.Judge(world);
            Demand(scenario.EachRun, world.Counts, "this run");
        }
        catch (ViolationException e)
        {
            violation = e;
        }
        catch (Exception e) // every exception of an engine is a violation, and is reported with the seed
        {
            violation = new ViolationException(NoException, e.ToString());
        }

        return new RunResult
        {
            Scenario = scenario.Name,
            Seed = seed,
            Hash = world.Trace.Hash,
            Nodes = setup.Nodes,
            Events = world.Events,
            EndedAt = world.Now,
            Counts = world.Counts,
            Converged = converged,
            Bound = bound,
            Violation = violation,
        };
    }

    public static void Demand(IReadOnlyList<Fault> faults, FaultCounts counts, string where)
    {
        foreach (var fault in faults)
        {
            if (counts[fault] == 0)
            {
                throw new ViolationException(NonVacuity, $"{where} had no {fault}, and so proves nothing");
            }
        }
    }
}
