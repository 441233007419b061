using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests;

[Slow]
public sealed class TwinComparisonTests
{
    private static readonly RoundResult Unharmed = new();

    private static readonly RoundResult Ruined = new()
    {
        Lost = ["a"],
        Votes = ["b against a"],
        Accusations = ["b against a"],
        Overlap = TimeSpan.FromMinutes(1),
        Trouble = "calls fail",
        MessageTrouble = "timed out",
        Reads = 1000,
    };

    [Fact]
    public void Unharmed_twins_have_no_finding() => Assert.Empty(Compare(Unharmed, Unharmed));

    [Fact]
    public void Each_harm_to_ours_alone_fails()
    {
        Assert.Equal([Harm.LostSilo], Failures(new() { Lost = Ruined.Lost }, Unharmed));
        Assert.Equal([Harm.VoteLeft], Failures(new() { Votes = Ruined.Votes }, Unharmed));
        Assert.Equal([Harm.Accusation], Failures(new() { Accusations = Ruined.Accusations }, Unharmed));
        Assert.Equal([Harm.GrainTwice], Failures(new() { Overlap = TimeSpan.FromMilliseconds(1) }, Unharmed));
        Assert.Equal([Harm.NotHealed], Failures(new() { Trouble = Ruined.Trouble }, Unharmed));
        Assert.Equal([Harm.MessagesFail], Failures(new() { MessageTrouble = Ruined.MessageTrouble }, Unharmed));
        Assert.Equal([Harm.CallsToSilent], Failures(new() { CallsToSilent = ["a after 20 s"] }, Unharmed));
        Assert.Equal([Harm.ManyReads], Failures(new() { Reads = Ruined.Reads }, Unharmed));
    }

    [Fact]
    public void Harm_that_Orleans_does_to_both_passes_and_hides_no_further_harm()
    {
        var harmed = Ruined with { Accusations = [], Trouble = null, MessageTrouble = null };
        Assert.Empty(Compare(harmed, harmed));
        Assert.Empty(Compare(Unharmed, harmed));
        Assert.Equal([Harm.LostSilo], Failures(harmed with { Lost = ["a", "b"] }, harmed));
        Assert.Equal([Harm.Accusation], Failures(harmed with { Accusations = Ruined.Accusations }, harmed));
    }

    [Fact]
    public void Control_that_does_not_heal_fails_the_scene() => Assert.Equal([Harm.BrokenControl], Failures(Unharmed, new() { Trouble = Ruined.Trouble }));

    [Fact]
    public void Failed_jobs_count_against_ours_unless_the_control_has_some()
    {
        var overloaded = new RoundResult { FailedJobs = ["refused"] };
        Assert.Equal([Harm.JobsFail], Failures(overloaded, Unharmed, "Burst"));
        Assert.Equal([Harm.BrokenControl], Failures(overloaded, overloaded, "Burst"));
    }

    [Fact]
    public void Twins_that_both_lose_a_process_at_the_start_fail_the_scene()
    {
        var crashed = new RoundResult { Lost = ["clients"] };
        Assert.Equal([Harm.BrokenControl], Failures(crashed, crashed, "Start"));
    }

    [Fact]
    public void Reads_may_double_with_a_few_more_for_each_silo_and_client()
    {
        Assert.Empty(Compare(new() { Reads = 39 }, new() { Reads = 10 }));
        Assert.Equal([Harm.ManyReads], Failures(new() { Reads = 40 }, new() { Reads = 10 }));
    }

    [Fact]
    public void Change_of_silos_allows_a_grain_twice_only_for_a_moment()
    {
        Assert.Empty(Compare(new() { Overlap = TimeSpan.FromSeconds(3) }, Unharmed, "Join-5"));
        Assert.Equal([Harm.GrainTwice], Failures(new() { Overlap = TimeSpan.FromSeconds(4) }, Unharmed, "Join-5"));
    }

    [Fact]
    public void Lost_majority_excuses_only_the_missing_recovery()
    {
        var findings = Compare(Ruined with { HasLostMajority = true }, Unharmed, "Lose");
        var excused = Assert.Single(findings, static finding => finding.Ruling != Ruling.Failure);
        Assert.Equal(new Finding(Harm.NotHealed, "calls fail", Ruling.Excused), excused);
    }

    [Fact]
    public void Forgotten_connections_are_no_excuse() =>
        Assert.Contains(new Finding(Harm.MessagesFail, "timed out"), Compare(Ruined, Unharmed, "Forget-100"));

    [Fact]
    public void Overlap_needs_two_activations_of_one_grain_at_one_time()
    {
        Assert.Equal(TimeSpan.Zero, TwinComparison.LongestOverlap([]));
        Assert.Equal(TimeSpan.Zero, TwinComparison.LongestOverlap([Served("a", 6, 9), Served("a", 1, 5), Served("b", 1, 9)]));
        Assert.Equal(TimeSpan.FromSeconds(4), TwinComparison.LongestOverlap([Served("a", 5, 20), Served("a", 1, 9), Served("a", 19, 30)]));

        static Activation Served(string grain, int first, int last) => new(1, grain, TimeSpan.FromSeconds(first), TimeSpan.FromSeconds(last));
    }

    private static List<Finding> Compare(RoundResult ours, RoundResult control, string fault = "Freeze-25")
    {
        var scene = TwinScene.Parse($"Alone,3,Plain,{fault}");
        return TwinComparison.Compare(scene, scene.Faults[0], ours, control);
    }

    private static IEnumerable<Harm> Failures(RoundResult ours, RoundResult control, string fault = "Freeze-25") =>
        Compare(ours, control, fault).Where(static finding => finding.Ruling == Ruling.Failure).Select(static finding => finding.Harm);
}
