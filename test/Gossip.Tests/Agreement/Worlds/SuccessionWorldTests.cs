using Xunit;

namespace Gossip.Tests.Agreement.Worlds;

/// <summary>Simulated clusters with random losses, successors and recoveries.</summary>
public sealed class SuccessionWorldTests
{
    private const ulong FirstSeed = 1;
    private static readonly int Seeds = LongAttribute.Size(sample: 3, whole: 50);

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public void Chain_of_successors_keeps_all_guarantees()
    {
        var worlds = new System.Collections.Concurrent.ConcurrentDictionary<ulong, SuccessionWorld>();
        Parallel.For(0, Seeds, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, i =>
            worlds[FirstSeed + (ulong)i] = SuccessionWorld.Play(FirstSeed + (ulong)i));

        var violations = worlds.Where(world => world.Value.History.Violation is not null)
            .OrderBy(world => world.Key)
            .Select(world => $"seed {world.Key}: {world.Value.History.Violation}")
            .ToList();
        Assert.True(violations.Count == 0, string.Join(Environment.NewLine, violations));
        foreach (var (what, count) in new (string, Func<SuccessionWorld, int>)[]
        {
            ("successor", world => world.History.Successors),
            ("recovery", world => world.Recoveries),
            ("store lost", world => world.Forgotten),
            ("restart", world => world.Restarts),
            ("stop", world => world.Stops),
            ("cut", world => world.Cuts),
            ("write", world => world.History.Writes),
        })
        {
            var sum = worlds.Values.Sum(count);
            TestContext.Current.TestOutputHelper?.WriteLine($"{sum} times: {what}");
            Assert.True(sum > 0 || !LongAttribute.IsWanted, $"no {what}"); // a sample is too small for everything to happen in it
        }
    }
}
