using Gossip.Simulation;
using Xunit;

namespace Gossip.Tests.Simulation;

public sealed class ScenarioTests
{
    /// <summary>As many seeds as fit into the time of a long run; the command plays thousands.</summary>
    private static readonly Dictionary<string, int> Seeds = new()
    {
        ["cold-start-3"] = 20,
        ["cold-start-100"] = 1,
        ["cold-start-300"] = 1,
        ["crash-1-of-100"] = 2,
        ["crash-10-of-100"] = 1,
        ["crash-300"] = 1,
        ["loss-sweep"] = 7,
        ["lifeguard"] = 1,
        ["lone-crashes"] = 1,
        ["sick-sender"] = 12,
    };

    private const int UsualSeeds = 8;

    /// <summary>So many times fewer in a sample.</summary>
    private const int Sampling = 8;

    /// <summary>A sample leaves out the scenarios of which even one seed takes long.</summary>
    public static TheoryData<string> Names =>
    [
        .. Scenario.All.Where(scenario => !scenario.Value().OnDemand && (LongAttribute.IsWanted || Seeds.GetValueOrDefault(scenario.Key) != 1))
            .Select(scenario => scenario.Key),
    ];

    [Theory]
    [Long(IsPatient = true, IsSampled = true)]
    [MemberData(nameof(Names))]
    [Slow]
    public void Scenario_violates_no_rule(string name)
    {
        var seeds = Seeds.GetValueOrDefault(name, UsualSeeds);
        seeds = LongAttribute.Size(sample: Math.Max(1, seeds / Sampling), whole: seeds);
        var campaign = Campaign.Play(name, firstSeed: 1, seeds, Environment.ProcessorCount);

        Assert.Empty(campaign.Violations.Select(run => $"seed {run.Seed}, tick {run.EndedAt}: {run.Violation!.Message}"));
    }

    /// <summary>
    /// With a fifth of the datagrams lost, messages of up to a megabyte reach each member once, if it is present during the window or joins within it.
    /// </summary>
    [Fact]
    [Long(IsPatient = true)]
    public void Hundred_members_receive_every_broadcast_once()
    {
        var run = ScenarioRun.Play(Scenario.All["broadcasts-100"](), seed: 1);

        Assert.Null(run.Violation);
        Assert.Equal(100, run.Nodes);
        foreach (var happened in new[] { Fault.BroadcastExpected, Fault.BroadcastRepaired, Fault.BroadcastFetched, Fault.LateJoin })
        {
            Assert.True(run.Counts[happened] > 0, $"no {happened}");
        }
    }

    [Theory]
    [InlineData("crash")]
    [InlineData("broadcasts")]
    [Slow]
    public void Same_seed_gives_the_same_run(string name)
    {
        const ulong Seed = 7;
        var first = ScenarioRun.Play(Scenario.All[name](), Seed);
        var again = ScenarioRun.Play(Scenario.All[name](), Seed, TextWriter.Null);
        var other = ScenarioRun.Play(Scenario.All[name](), Seed + 1);

        Assert.Equal((first.Hash, first.Events, first.EndedAt), (again.Hash, again.Events, again.EndedAt));
        Assert.NotEqual(first.Hash, other.Hash);
    }
}
