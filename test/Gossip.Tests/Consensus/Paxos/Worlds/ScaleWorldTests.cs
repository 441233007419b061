using System.Collections.Concurrent;
using Xunit;

namespace Gossip.Tests.Paxos.Worlds;

/// <summary>Simulated shutdowns and starts in random order.</summary>
public sealed class ScaleWorldTests
{
    private const ulong FirstSeed = 1;
    private static readonly int Seeds = LongAttribute.Size(sample: 6, whole: 50);

    public static TheoryData<int, bool> Clusters =>
        new() { { 2, true }, { 3, true }, { 5, true }, { 6, true }, { 9, true }, { 2, false }, { 3, false }, { 5, false }, { 6, false }, { 9, false } };

    [Theory]
    [MemberData(nameof(Clusters))]
    [Long(IsPatient = true)]
    public void Clean_stops_in_any_order_lose_no_table(int nodes, bool isDurable)
    {
        var worlds = Play(nodes, isDurable, asksFirst: true);

        var violations = worlds.Where(world => world.Value.Violation is not null)
            .OrderBy(world => world.Key)
            .Select(world => $"seed {world.Key}: {world.Value.Violation}")
            .ToList();
        Assert.True(violations.Count == 0, string.Join(Environment.NewLine, violations));
        Assert.All(worlds, world => Assert.Equal(0, world.Value.FailedChanges)); // no message is lost
        Assert.Contains(worlds.Values, world => world.Stops > 0);
        Assert.Equal(isDurable, worlds.Values.Any(world => world.StopsOfAll > 0));
        Assert.All(worlds.Values.SelectMany(world => world.ShutdownSeconds), seconds => Assert.InRange(seconds, 0, 7)); // of the 8 s that a node has by default
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Slow]
    public void Stops_without_a_handover_can_lose_the_table(bool isDurable) =>
        Assert.Contains(Play(3, isDurable, asksFirst: false).Values, world => world.Violation?.StartsWith("no table", StringComparison.Ordinal) == true);

    private static ConcurrentDictionary<ulong, ScaleWorld> Play(int nodes, bool isDurable, bool asksFirst)
    {
        var worlds = new ConcurrentDictionary<ulong, ScaleWorld>();
        Parallel.For(0, Seeds, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, i =>
            worlds[FirstSeed + (ulong)i] = ScaleWorld.Play(FirstSeed + (ulong)i, nodes, isDurable, asksFirst));
        return worlds;
    }
}
