using Gossip.Primitives;

namespace Gossip.Simulation;

/// <summary>
/// A minute of packet loss. Its rate rises from 0 to 30 % in equal steps from seed to seed. Without loss there are no suspicions, and with loss all
/// of them are refuted.
/// </summary>
internal sealed class LossSweep : Scenario
{
    private const int MinNodes = 20;
    private const int MaxNodes = 60;
    private const int Steps = 7;
    private const double StepLoss = 0.05;

    private static readonly TimeSpan Duration = TimeSpan.FromMinutes(1);

    private double _loss;

    public override string Name => "loss-sweep";

    public override string Description => "a minute of 0, 5, ... or 30 % loss, by the seed; no suspicions without loss, and with loss all are refuted";

    public override IReadOnlyList<Fault> EachRun => _loss > 0 ? [Fault.Dropped, Fault.FactChange] : [Fault.FactChange];

    public override IReadOnlyList<Fault> SomeRun => [Fault.Dropped, Fault.Suspicion, Fault.Refutation];

    /// <summary>With up to 30 % of loss, all copies of a rumour miss a node in 7 to 9 of 100 runs (measured in 900). The limit allows for chance.</summary>
    public override double RepairShare => 0.12;

    public override SimSetup Draw(ulong seed, SeededRandom random)
    {
        _loss = (seed % Steps) * StepLoss;
        return ClusterDraw.Draw(seed, random, MinNodes, MaxNodes);
    }

    public override TimeSpan Play(SimWorld world)
    {
        ClusterScript.WarmUp(world);
        var calm = world.Network.Conditions;
        world.Network.Conditions = calm with { Loss = _loss };
        ClusterScript.ChangeMetadata(world, TimeSpan.FromSeconds(1), Duration);
        world.RunFor(Duration);
        world.Network.Conditions = calm;
        if (_loss == 0 && world.Counts[Fault.Suspicion] > 0)
        {
            throw new ViolationException("healthy-calm", $"{world.Counts[Fault.Suspicion]} suspicions in a cluster where nothing was wrong");
        }

        return new ConvergenceBounds(world).Settling;
    }
}
