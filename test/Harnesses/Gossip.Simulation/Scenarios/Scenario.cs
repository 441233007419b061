using Gossip.Primitives;

namespace Gossip.Simulation;

/// <summary>
/// A time of faults, and then a calm in which all nodes must agree on the real state. The seed varies the faults, and the protocol's constants limit
/// the time until all agree. An object is used for one run.
/// </summary>
internal abstract class Scenario
{
    /// <summary>All scenarios, by name.</summary>
    public static IReadOnlyDictionary<string, Func<Scenario>> All { get; } = new Func<Scenario>[]
    {
        () => new ColdStart(3),
        () => new ColdStart(30),
        () => new ColdStart(100),
        () => new ColdStart(300),
        () => new ColdStart(1000),
        () => new CrashScenario("crash", 2, 60),
        () => new CrashScenario("crash-1-of-100", 100, 100, victims: 1),
        () => new CrashScenario("crash-10-of-100", 100, 100, victims: 10),
        () => new CrashScenario("crash-300", 300, 300),
        () => new LossScenario(),
        () => new LossSweep(),
        () => new PartitionHeal(),
        () => new RestartScenario(),
        () => new LeaveScenario(),
        () => new BroadcastScenario(),
        () => new BroadcastRepairScenario("broadcasts", 5, 24),
        () => new BroadcastRepairScenario("broadcasts-100", 100, 100),
        () => new OneWayCut(),
        () => new PauseScenario(),
        () => new Flapping(),
        () => new LifeguardExperiment(),
        () => new LoneCrashes(),
        () => new SickSender(),
        () => new CrossedSeeds(),
        () => new ClockSkew(),
        () => new TableFull(),
    }.ToDictionary(create => create().Name);

    public abstract string Name { get; }

    public abstract string Description { get; }

    /// <summary>The share of runs in which rumours may miss a node, so that all agree only after the next view exchange.</summary>
    public virtual double RepairShare => 0.05;

    /// <summary>Whether the scenario is slow, and runs only when the command line names it.</summary>
    public virtual bool OnDemand => false;

    /// <summary>The faults that must happen in each run. A run without them proves nothing, and fails.</summary>
    public abstract IReadOnlyList<Fault> EachRun { get; }

    /// <summary>The faults that must happen in some run of a campaign.</summary>
    public virtual IReadOnlyList<Fault> SomeRun => [];

    /// <summary>Draws the number of nodes, the timing and the network.</summary>
    public abstract SimSetup Draw(ulong seed, SeededRandom random);

    /// <summary>Runs the scenario until the calm begins.</summary>
    /// <returns>How long the calm may take until all agree.</returns>
    public abstract TimeSpan Play(SimWorld world);

    /// <summary>Checks further conditions when all nodes agree.</summary>
    public virtual void Judge(SimWorld world)
    {
    }
}
