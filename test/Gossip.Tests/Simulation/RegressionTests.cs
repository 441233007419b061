using Gossip.Simulation;
using Xunit;

namespace Gossip.Tests.Simulation;

/// <summary>Seeds that once failed or converged far too slowly. Each test names the behaviour that was broken.</summary>
public sealed class RegressionTests
{
    [Fact]
    public void Joining_node_is_admitted_by_its_first_request() =>
        AssertConvergesWithin("cold-start-3", 1, TimeSpan.FromSeconds(1));

    [Fact]
    public void New_members_forward_each_others_facts() =>
        AssertConvergesWithin("cold-start-30", 20, TimeSpan.FromSeconds(5));

    [Fact]
    public void Groups_that_formed_without_a_seed_node_merge() => AssertHolds("leave", 14);

    [Fact]
    public void Member_that_missed_a_leave_learns_of_it_when_it_accuses() => AssertHolds("leave", 99);

    [Fact]
    public void Facts_of_an_earlier_generation_end_despite_a_clock_set_back() => AssertHolds("flapping", 6);

    [Fact]
    public void New_generation_differs_from_one_that_peers_never_saw() => AssertHolds("flapping", 2353);

    [Fact]
    public void Answers_lost_in_half_open_connections_are_replaced() =>
        AssertConvergesWithin("flapping", 13054, TimeSpan.FromSeconds(100));

    [Fact]
    [Slow]
    public void Nacks_of_slow_helpers_arrive_in_time() => AssertHolds("lone-crashes", 3);

    [Fact]
    public void Health_score_recovers_after_the_last_troubled_probe_fails() => AssertHolds("sick-sender", 758);

    private static RunResult AssertHolds(string scenario, ulong seed)
    {
        var result = ScenarioRun.Play(Scenario.All[scenario](), seed);
        Assert.Null(result.Violation);
        return result;
    }

    private static void AssertConvergesWithin(string scenario, ulong seed, TimeSpan time) =>
        Assert.InRange(AssertHolds(scenario, seed).Converged, TimeSpan.Zero, time);
}
