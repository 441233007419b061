using System.Collections.Concurrent;
using Gossip.Paxos;
using Xunit;

namespace Gossip.Tests.Paxos.Worlds;

/// <summary>Simulated first minutes of random clusters: at most one table is created.</summary>
public sealed class BootstrapWorldTests
{
    private const ulong FirstSeed = 1;
    private static readonly int Seeds = LongAttribute.Size(sample: 60, whole: 1000);

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public void Random_cluster_starts_create_at_most_one_table()
    {
        var worlds = PlayAll();

        foreach (var advice in Enum.GetValues<FoundingAdvice>().Where(advice => advice != FoundingAdvice.NoOptions))
        {
            Assert.Contains(worlds, world => world.Advice == advice && world.IsFounded && world.Cuts > 0);
        }

        Assert.Contains(worlds, world => !world.IsFounded);
        Assert.Contains(worlds, world => world.Forgotten > 0);
    }

    /// <summary>If each node made a table without a look at the others, some of these worlds would have two.</summary>
    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    [Slow]
    public void Nodes_without_options_create_one_table()
    {
        Assert.Contains(PlayAll(FoundingAdvice.NoOptions), world => world.Forgotten > 0);
        Assert.Contains(
            Enumerable.Range(1, Seeds)
                .Select(seed => BootstrapWorld.Play((ulong)seed, plan => plan with { Mode = BootstrapMode.Alone }, FoundingAdvice.NoOptions)),
            world => world.Violation?.StartsWith("two first tables are known", StringComparison.Ordinal) == true);
    }

    /// <summary>A majority is not enough for an inferred list. In these worlds it would create two tables.</summary>
    [Theory]
    [InlineData(218)]
    [InlineData(389)]
    [Slow]
    public void Bootstrap_with_a_majority_instead_of_all_can_create_two_tables(ulong seed)
    {
        Assert.StartsWith("two first tables are known", BootstrapWorld.Play(seed, Weaken).Violation, StringComparison.Ordinal);
        Assert.Null(BootstrapWorld.Play(seed).Violation);
    }

    /// <summary>Plays a world for each seed. None may break the rule.</summary>
    private static ICollection<BootstrapWorld> PlayAll(FoundingAdvice? advice = null)
    {
        var worlds = new ConcurrentDictionary<ulong, BootstrapWorld>();
        Parallel.For(0, Seeds, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, i =>
            worlds[FirstSeed + (ulong)i] = BootstrapWorld.Play(FirstSeed + (ulong)i, advice: advice));

        var violations = worlds.Where(world => world.Value.Violation is not null)
            .OrderBy(world => world.Key)
            .Select(world => $"seed {world.Key}: {world.Value.Violation}")
            .ToList();
        Assert.True(violations.Count == 0, string.Join(Environment.NewLine, violations));
        return worlds.Values;
    }

    private static BootstrapPlan Weaken(BootstrapPlan plan) => plan.Mode == BootstrapMode.Inferred ? plan with { Mode = BootstrapMode.Listed } : plan;
}
