using Gossip.Simulation.Registers;
using Xunit;

namespace Gossip.Tests.Paxos;

public sealed class RegisterExplorationTests
{
    private static readonly ExplorationBounds Rivals = new() { Operations = 1, Reconfigurations = 0 };
    private static readonly ExplorationBounds Alone = new() { Proposers = 1, Operations = 1 };

    public static TheoryData<string> EachReduction => [.. Enum.GetNames<Reductions>().Except([nameof(Reductions.None), nameof(Reductions.All)])];

    /// <summary>The numbers are those of these engines and these reductions: another number is not a fault, but wants an explanation.</summary>
    [Theory]
    [InlineData(2, 1, 0, 1, 1, 1, 1237)]
    [InlineData(2, 1, 1, 0, 0, 2, 3639)]
    [InlineData(1, 2, 1, 1, 1, 2, 214)]
    [Slow]
    public void Exhaustive_exploration_of_small_bounds_finds_no_violation(
        int proposers, int operations, int reconfigurations, int duplicates, int restarts, int mostChosen, long states)
    {
        var exploration = ReducedExploration.Run(new ExplorationBounds
        {
            Proposers = proposers,
            Operations = operations,
            Reconfigurations = reconfigurations,
            Duplicates = duplicates,
            Restarts = restarts,
        });

        Assert.Null(exploration.Violation);
        Assert.True(exploration.IsComplete && exploration.MostChosen == mostChosen && exploration.LastEpoch == 1 + reconfigurations, exploration.ToString());
        Assert.Equal(states, exploration.States);
    }

    /// <summary>Observable results are equal with and without each reduction: the chains of chosen values, and the answers.</summary>
    [Theory]
    [Long(IsPatient = true)]
    [MemberData(nameof(EachReduction))]
    public void Each_reduction_leaves_the_observed_results_unchanged(string name)
    {
        var without = Enum.Parse<Reductions>(name);
        foreach (var bounds in new[] { Rivals, Alone })
        {
            var (all, some) = (Observations(bounds, Reductions.All), Observations(bounds, Reductions.All & ~without));

            Assert.NotEmpty(all);
            Assert.Equal(all, some);
        }
    }

    [Fact]
    [Long(IsPatient = true)]
    public void Plain_and_reduced_exploration_observe_the_same_results()
    {
        foreach (var bounds in new[] { Rivals, Alone })
        {
            var plain = new SortedSet<string>(StringComparer.Ordinal);
            var exploration = Exploration.Run(bounds with { Observations = plain });

            Assert.True(exploration is { Violation: null, IsComplete: true, MostChosen: > 1 }, exploration.ToString());
            Assert.Equal(plain, Observations(bounds, Reductions.All));
        }
    }

    [Theory]
    [Long(IsPatient = true)]
    [InlineData(nameof(LowerBallot), 1, 0, 0, 0)]
    [InlineData(nameof(SkippedFlush), 1, 0, 0, 1)]
    [InlineData(nameof(EarlyPromise), 2, 0, 0, 1)]
    [InlineData(nameof(ForgottenPromises), 2, 0, 0, 1)]
    [InlineData(nameof(WrongBase), 2, 0, 0, 0)]
    [InlineData(nameof(RepeatedInstall), 1, 1, 0, 0)]
    [InlineData(nameof(ServedTooEarly), 1, 1, 1, 0)]
    public void Injected_bug_is_found(string name, int operations, int reconfigurations, int newcomers, int restarts)
    {
        var exploration = ReducedExploration.Run(
            new ExplorationBounds { Operations = operations, Reconfigurations = reconfigurations, Newcomers = newcomers, Restarts = restarts },
            RegisterBug.All[name]());

        Assert.NotNull(exploration.Violation);
    }

    private static SortedSet<string> Observations(ExplorationBounds bounds, Reductions reductions)
    {
        var seen = new SortedSet<string>(StringComparer.Ordinal);
        var exploration = ReducedExploration.Run(bounds with { Observations = seen }, reductions: reductions);
        Assert.True(exploration is { IsComplete: true, Violation: null }, exploration.ToString());
        return seen;
    }
}
