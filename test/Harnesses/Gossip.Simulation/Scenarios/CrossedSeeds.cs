using Gossip.Primitives;

namespace Gossip.Simulation;

/// <summary>Two clusters with different names. Each node has a seed of both, and every join through the wrong one is refused.</summary>
internal sealed class CrossedSeeds : Scenario
{
    private const int MinNodes = 4;
    private const int MaxNodes = 40;
    private const int Seeds = 2;

    /// <summary>The lowest number of attempts to reach an absent seed.</summary>
    private const int Retries = 3;

    public override string Name => "crossed-seeds";

    public override string Description => "two clusters have each other's seeds; each forms on its own, and neither learns of the other";

    public override IReadOnlyList<Fault> EachRun => [Fault.ForeignCluster, Fault.FactChange];

    public override SimSetup Draw(ulong seed, SeededRandom random) => ClusterDraw.Draw(seed, random, MinNodes, MaxNodes);

    public override TimeSpan Play(SimWorld world)
    {
        world.FalseDeathsForbidden = true;
        ClusterScript.Seed(world, Seeds);
        foreach (var node in world.Nodes)
        {
            // The two seeds are of different clusters. Each other node is of one of them.
            node.Cluster += node.Index < Seeds ? (ulong)node.Index : (ulong)world.Random.Next(Seeds);
        }

        ClusterScript.StartAll(world);
        var duration = SeedJoining.AbsentInterval * Retries;
        ClusterScript.ChangeMetadata(world, TimeSpan.FromSeconds(1), duration);
        world.RunFor(duration);
        return new ConvergenceBounds(world).Rumours(1);
    }

    public override void Judge(SimWorld world)
    {
        // The general check does not find nodes that are missing in all views.
        foreach (var node in world.Nodes)
        {
            var own = world.Nodes.Count(other => other.Cluster == node.Cluster);
            if (node.Engine!.Table.Count != own)
            {
                throw new ViolationException("separation", $"node {node.Index} knows {node.Engine.Table.Count} members of a cluster of {own}");
            }
        }
    }
}
