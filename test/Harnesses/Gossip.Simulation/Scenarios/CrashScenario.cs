using Gossip.Primitives;

namespace Gossip.Simulation;

/// <summary>One node or a tenth of them crash at once: only the processes, so that the hosts refuse connections, or the hosts.</summary>
internal sealed class CrashScenario(string name, int minNodes, int maxNodes, int victims = 0) : Scenario
{
    private const int MassDivisor = 10;

    /// <summary>The number of crashes; 0 for a random number.</summary>
    private readonly int _victims = victims;

    public override string Name => name;

    public override string Description => _victims switch
    {
        0 => "one node or a tenth of all nodes crash; the survivors declare them dead, and no other node",
        1 => "one of many nodes crashes; the survivors declare it dead, and no other node",
        _ => "a tenth of many nodes crash at once; the survivors declare them dead, and no other node",
    };

    public override IReadOnlyList<Fault> EachRun => [Fault.Crash, Fault.Suspicion, Fault.Death];

    public override IReadOnlyList<Fault> SomeRun => [Fault.Disconnected, Fault.Closed, Fault.Undeliverable];

    public override SimSetup Draw(ulong seed, SeededRandom random) => ClusterDraw.Draw(seed, random, minNodes, maxNodes);

    public override TimeSpan Play(SimWorld world)
    {
        world.FalseDeathsForbidden = true;
        ClusterScript.WarmUp(world);
        world.RunFor(ClusterDraw.Between(world.Random, TimeSpan.Zero, world.Setup.Timing.SyncInterval));
        var victims = _victims > 0 ? _victims : world.Random.Next(2) == 0 ? 1 : Math.Max(1, world.Nodes.Count / MassDivisor);
        foreach (var victim in ClusterDraw.Pick(world, victims))
        {
            world.Crash(victim, silently: world.Random.Next(2) == 0);
        }

        return new ConvergenceBounds(world).Detection(victims);
    }
}
