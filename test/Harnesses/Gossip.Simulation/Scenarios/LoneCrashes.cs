using Gossip.Primitives;

namespace Gossip.Simulation;

/// <summary>
/// Hosts lose power one at a time, without other faults. The health score of the survivors stays good, because helpers report failed probes, and
/// several accusers shorten the suspicion.
/// </summary>
internal sealed class LoneCrashes : Scenario
{
    public const string SelfTrust = "self-trust";
    public const string SwiftDetection = "swift-detection";

    private const int Nodes = 100;
    private const int Victims = 6;

    private TimeSpan _detection;

    public override string Name => "lone-crashes";

    public override string Description =>
        "hosts lose power one at a time; several accusers shorten the detection, and the health scores of the survivors stay good";

    public override IReadOnlyList<Fault> EachRun => [Fault.Crash, Fault.Suspicion, Fault.Death];

    public override SimSetup Draw(ulong seed, SeededRandom random) => ClusterDraw.Draw(seed, random, Nodes, Nodes);

    public override TimeSpan Play(SimWorld world)
    {
        world.FalseDeathsForbidden = true;
        ClusterScript.WarmUp(world);
        var bounds = new ConvergenceBounds(world);
        foreach (var victim in ClusterDraw.Pick(world, Victims))
        {
            world.RunFor(ClusterDraw.Between(world.Random, TimeSpan.Zero, world.Setup.Timing.ProbeInterval));
            world.Crash(victim, silently: true);
            _detection += ViewAgreement.Await(world, bounds.Detection(1) + bounds.Repair);
            DemandTrust(world);
        }

        return bounds.Rumours(1);
    }

    public override void Judge(SimWorld world)
    {
        var mean = _detection / Victims;
        var bound = new ConvergenceBounds(world).MeanDetection;
        if (mean > bound)
        {
            throw new ViolationException(
                SwiftDetection, $"crashes were detected after {mean.TotalSeconds:F1} s on average; the limit is {bound.TotalSeconds:F1} s");
        }
    }

    private static void DemandTrust(SimWorld world)
    {
        foreach (var node in world.Nodes)
        {
            if (node.IsUp && node.Engine!.AwarenessScore > 0)
            {
                throw new ViolationException(SelfTrust, $"the health score of node {node.Index} is {node.Engine.AwarenessScore}, because another node died");
            }
        }
    }
}
