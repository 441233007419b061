using Gossip.Simulation.Coordination;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Locks in simulated clusters with faults and wrong clocks: no two nodes ever hold one lock at the same moment of true time.</summary>
public sealed class LockWorldTests
{
    private const int AllSeeds = 300;

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public void Locks_exclude_each_other_and_every_user_gets_one()
    {
        var runs = Enumerable.Range(1, LongAttribute.Size(sample: 10, whole: AllSeeds))
            .AsParallel()
            .Select(seed => CoordinationRun.Play(CoordinationRun.Draw((ulong)seed)))
            .ToList();

        Assert.Empty(runs.Where(run => run.Violation is not null).Select(run => $"seed {run.Seed}: {run.Violation!.Message}"));
        Assert.True(runs.Sum(run => run.Grants) > 50 * runs.Count, $"only {runs.Sum(run => run.Grants)} grants");
        Assert.True(runs.Sum(run => run.Losses) > runs.Count, $"only {runs.Sum(run => run.Losses)} losses");
    }

    [Fact]
    public void Tokens_rise_when_all_data_is_lost_after_a_succession()
    {
        var setup = new CoordinationSetup { Seed = 1, Nodes = 3, Users = 1, Chaos = TimeSpan.FromTicks(1), LosesMajority = true, LosesAllData = true };

        Assert.Null(CoordinationRun.Play(setup).Violation);
    }

    /// <summary>Each injected bug fails at one of the seeds that <see cref="Locks_exclude_each_other_and_every_user_gets_one"/> plays without it.</summary>
    [Theory]
    [Long(IsPatient = true)]
    [InlineData(nameof(RenewalWithoutRound), LockHistory.Exclusion)]
    [InlineData(nameof(CountFromAnswer), LockHistory.Exclusion)]
    [InlineData(nameof(NoBootClock), LockHistory.Exclusion)]
    [InlineData(nameof(OldCounts), LockHistory.Exclusion)]
    [InlineData(nameof(StaleNote), LockHistory.Exclusion)]
    [InlineData(nameof(NoPause), LockHistory.Exclusion)]
    [InlineData(nameof(EqualToken), LockHistory.Tokens)]
    [InlineData(nameof(SingleRelease), CoordinationRun.Progress)]
    public void Injected_bug_is_seen(string bug, string rule) => Assert.Contains(
        Enumerable.Range(1, AllSeeds), seed => CoordinationRun.Play(CoordinationRun.Draw((ulong)seed), CoordinationBug.All[bug]()).Violation?.Rule == rule);
}
