using Gossip.Primitives;

namespace Gossip.Simulation;

/// <summary>
/// One node receives everything, but cannot send: its datagrams are lost, or its host refuses to send them, or all its packets are lost. Its own
/// health score must get worse before it accuses others.
/// </summary>
internal sealed class SickSender : Scenario
{
    public const string RashAccusations = "rash-accusations";

    /// <summary>The worst health score of the protocol. It is a constant, because runs without awareness set the maximum to 0.</summary>
    private const int FullAwareness = 8;

    /// <summary>The number of failed probes until the worst score. Each one adds a point for each of three silent helpers.</summary>
    private const int ProbesUntilSlowest = 4;

    private const int MinNodes = 5;
    private const int MaxNodes = 40;
    private const int Ways = 3;

    /// <summary>The number of probe intervals until failed probes change the score.</summary>
    private const int ProbesToTell = 4;

    private static readonly TimeSpan MinTrouble = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxTrouble = TimeSpan.FromMinutes(1);

    private SimNode? _sick;

    public override string Name => "sick-sender";

    public override string Description => "one node cannot send; its health score gets worse, it declares no member dead too early, and it recovers";

    public override IReadOnlyList<Fault> EachRun => [];

    public override IReadOnlyList<Fault> SomeRun => [Fault.SendError, Fault.Dropped, Fault.Cut, Fault.Suspicion, Fault.Refutation];

    /// <summary>Rumours are not repeated after the cut. Only the next view exchange spreads the changes of that time.</summary>
    public override double RepairShare => 0.2;

    public override SimSetup Draw(ulong seed, SeededRandom random) => ClusterDraw.Draw(seed, random, MinNodes, MaxNodes);

    public override TimeSpan Play(SimWorld world)
    {
        ClusterScript.WarmUp(world);
        world.FalseVerdictsForbidden = true;
        _sick = ClusterDraw.Pick(world, 1)[0];
        _sick.IsSick = true;
        var duration = ClusterDraw.Between(world.Random, MinTrouble, MaxTrouble);
        ClusterScript.ChangeMetadata(world, TimeSpan.FromSeconds(1), duration);
        switch (world.Random.Next(Ways))
        {
            case 0:
                // Streams still work, so there is no reason to declare any node dead, however long this lasts.
                world.FalseDeathsForbidden = true;
                world.Network.Trouble(_sick.Index, SendTrouble.Lost);
                world.RunFor(duration);
                DemandNonVacuous(world, Fault.Dropped);
                break;
            case 1:
                world.FalseDeathsForbidden = true;
                world.Network.Trouble(_sick.Index, SendTrouble.Refused);
                DemandDoubt(world, duration, _sick, WorstDoubt(world, duration, _sick));
                DemandNonVacuous(world, Fault.SendError);
                break;
            default:
                Silence(world, _sick, duration);
                DemandNonVacuous(world, Fault.Cut);
                break;
        }

        world.Network.Heal();
        world.Trace.Note("the sick node can send again");
        return new ConvergenceBounds(world).Recovery(duration);
    }

    /// <summary>
    /// Checks that the health score of the node becomes good again in time. Each answered probe removes one point, and a bad score delays the next
    /// probe. The last probe of the bad time may still fail, and bring the worst score back.
    /// </summary>
    public override void Judge(SimWorld world)
    {
        var timing = world.Setup.Timing;
        var slowest = timing.AwarenessMax + 1;
        var intervals = slowest; // the next probe, which was scheduled with the worst score
        for (var doubts = timing.AwarenessMax; doubts > 1; doubts--)
        {
            intervals += doubts + 1;
        }

        world.RunFor(((timing.ProbeTimeout + timing.IndirectTimeout) * slowest) + (timing.ProbeInterval * (intervals + 1)));
        if (_sick!.Engine!.AwarenessScore > 0)
        {
            throw new ViolationException("self-doubt", $"node {_sick.Index} can send again, but its health score is still {_sick.Engine.AwarenessScore}");
        }
    }

    /// <summary>
    /// Nothing leaves the node. Its view becomes wrong in the end. But within the longest suspicion of a single accuser, it must declare no node
    /// dead.
    /// </summary>
    private static void Silence(SimWorld world, SimNode sick, TimeSpan duration)
    {
        foreach (var other in world.Nodes)
        {
            if (other != sick)
            {
                world.Network.CutOneWay(sick.Index, other.Index);
            }
        }

        var patience = world.Setup.Timing.SuspicionMax(world.Nodes.Count);
        var patient = duration < patience ? duration : patience;
        var before = world.Counts[Fault.HealthyDeath];
        var doubt = WorstDoubt(world, patient, sick);
        DemandFewAccusations(world, sick, patient);
        DemandDoubt(world, patient, sick, doubt);
        if (world.Counts[Fault.HealthyDeath] != before)
        {
            throw new ViolationException(
                "patience",
                $"node {sick.Index} declared members dead within {patience.TotalSeconds:F1} s, the time that a single accuser has to wait");
        }

        world.RunFor(duration - patient);
    }

    /// <summary>Checks that the node accuses few members. After a few failures it probes at the slowest rate, and no refutation reaches it.</summary>
    private static void DemandFewAccusations(SimWorld world, SimNode sick, TimeSpan duration)
    {
        var timing = world.Setup.Timing;
        var slowest = timing.ProbeInterval * (FullAwareness + 1);
        var bound = ProbesUntilSlowest + (int)Math.Ceiling(duration / slowest);
        var accused = sick.Engine!.Table.All.Count(member => member.State is MemberState.Suspect or MemberState.Dead);
        if (accused > bound)
        {
            throw new ViolationException(
                RashAccusations,
                $"node {sick.Index}, which gets no answers, accuses {accused} members in {duration.TotalSeconds:F1} s; the limit is {bound}");
        }
    }

    /// <summary>Runs the world, and returns the worst health score of the sick node.</summary>
    private static int WorstDoubt(SimWorld world, TimeSpan duration, SimNode sick)
    {
        var step = world.Setup.Timing.ProbeTimeout.Ticks / 2; // an answer over a stream soon removes the point that an error added
        var end = world.Now + duration.Ticks;
        var worst = 0;
        while (world.Now < end)
        {
            world.RunFor(TimeSpan.FromTicks(Math.Min(step, end - world.Now)));
            worst = Math.Max(worst, sick.Engine!.AwarenessScore);
        }

        return worst;
    }

    private static void DemandDoubt(SimWorld world, TimeSpan duration, SimNode sick, int worst)
    {
        if (worst == 0 && duration >= world.Setup.Timing.ProbeInterval * ProbesToTell)
        {
            throw new ViolationException("self-doubt", $"node {sick.Index} cannot send for {duration.TotalSeconds:F1} s, but its health score stays good");
        }
    }

    private static void DemandNonVacuous(SimWorld world, Fault fault) => ScenarioRun.Demand([fault], world.Counts, "this run");
}
