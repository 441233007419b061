using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Simulation.Registers;

/// <summary>The result of one seed.</summary>
internal sealed record RegisterResult(ulong Seed, RegisterCounts Counts, ulong Hash, long Events, ViolationException? Violation);

/// <summary>Runs one seed: bootstrap, faults, calm with progress, and the check of the whole history.</summary>
internal static class RegisterRun
{
    public const string Progress = "progress";
    public const string NonVacuity = "non-vacuity";
    private const int MinCommits = 100;
    private const int ClientTurns = 4;
    private const int SeveralFounders = 3;
    private const int PlainEvery = 3;
    private static readonly ProposerTiming Timing = new();
    private static readonly Opening[] Openings = Enum.GetValues<Opening>();
    private static readonly Disaster[] Disasters = Enum.GetValues<Disaster>();

    /// <summary>The largest drift: a thousand times that of a bad quartz. Virtual machines that are paused again and again reach it.</summary>
    private const double MostDrift = 0.1;

    /// <summary>The largest error of wall clocks. The engine never compares the clocks of two nodes.</summary>
    private static readonly TimeSpan MostSkew = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The longest time until progress after the faults. It covers the timeouts for a silent coordinator and a failed reconfiguration, the pauses and
    /// repeated requests of each phase in two epochs, and the attempts of clients to find the coordinator.
    /// </summary>
    private static readonly TimeSpan Bound =
        Timing.LeaderTimeout + Timing.StageTimeout + (6 * Timing.ResendInterval) + (2 * Timing.BackoffMax) + (ClientTurns * TimeSpan.FromSeconds(2));

    public static RegisterResult Play(RegisterSetup setup, RegisterBug? bug = null)
    {
        var world = new RegisterWorld(setup, bug);
        ViolationException? violation = null;
        try
        {
            Play(world);
        }
        catch (ViolationException e)
        {
            violation = e;
        }
        catch (Exception e) // every exception of an engine is a violation, and is reported with the seed
        {
            violation = new ViolationException(ScenarioRun.NoException, e.ToString());
        }

        return new RegisterResult(setup.Seed, world.Counts, world.Trace.Value, world.Events, violation);
    }

    /// <summary>Draws the world of a seed: its size, storage, network, clocks and start.</summary>
    public static RegisterSetup Draw(ulong seed)
    {
        var random = new SeededRandom(~seed);
        var plain = DrawPlain(random, seed);
        var setup = random.Next(PlainEvery) == 0 ? plain : Widen(plain, random);
        return setup.Opening < Opening.OneListDiffers ? AddLoss(setup, random) : setup; // bootstrap nodes with different lists create no successor
    }

    /// <summary>Draws a world with exact clocks, in which all nodes start at once, and each fault affects one node or link.</summary>
    public static RegisterSetup DrawPlain(ulong seed) => DrawPlain(new SeededRandom(~seed), seed);

    /// <summary>Draws a world of three nodes with durable storage, whose faults are long, and all pass.</summary>
    public static RegisterSetup DrawPassingFaults(ulong seed) =>
        DrawPlain(seed) with { Nodes = AnyMajority.Nodes, DurableEvery = 1, HasOnlyPassingFaults = true };

    private static RegisterSetup Widen(RegisterSetup plain, SeededRandom random)
    {
        var opening = Openings[random.Next(Openings.Length)];

        // With fewer, none can be missing or have another list.
        var founders = opening is Opening.Together or Opening.Scattered ? plain.Founders : SeveralFounders;
        return plain with
        {
            HasConcertedFaults = true,
            Opening = opening,
            Founders = founders,
            Nodes = Math.Max(plain.Nodes, opening >= Opening.OneListDiffers ? (2 * founders) - 1 : founders + 1),
            Skew = random.Next(3) == 0 ? TimeSpan.Zero : MostSkew,
            HasFloor = random.Next(2) == 0,
        };
    }

    /// <summary>
    /// Adds the loss of a majority to two thirds of the worlds. Then the bootstrap nodes create a successor, or an operator recovers the table. Half
    /// of the worlds know only the number of bootstrap nodes.
    /// </summary>
    private static RegisterSetup AddLoss(RegisterSetup setup, SeededRandom random)
    {
        if (setup.Nodes <= SeveralFounders)
        {
            return setup; // no node would be left that knows the register
        }

        var disaster = Disasters[random.Next(Disasters.Length)];
        var founders = disaster == Disaster.StoresLost ? SeveralFounders : setup.Founders;
        return setup with { IsByNumber = random.Next(2) == 0, Disaster = disaster, Founders = founders, Drift = random.Next(2) * MostDrift };
    }

    private static RegisterSetup DrawPlain(SeededRandom random, ulong seed)
    {
        var founders = random.Next(2) == 0 ? 1 : SeveralFounders;
        return new RegisterSetup
        {
            Seed = seed,
            Nodes = random.Next(4) == 0 ? VoterPolicy.LargeCluster + random.Next(2) : 3 + random.Next(5), // sometimes enough nodes for five voters
            Founders = founders,
            Founding = new BootstrapTiming
            {
                Stagger = random.Next(3) == 0 ? new BootstrapTiming().Stagger : TimeSpan.Zero,
                MissingNodesTimeout = TimeSpan.FromSeconds(1),
                NoticeTimeout = TimeSpan.FromSeconds(0.5),
                VolatileStartDelay = TimeSpan.Zero,
            },
            DurableEvery = random.Next(3),
            Loss = random.Next(3) == 0 ? 0 : random.NextDouble() * 0.15,
            Duplication = random.Next(3) == 0 ? 0 : random.NextDouble() * 0.1,
            DelayMax = TimeSpan.FromMilliseconds(1 + random.Next(20)),
            Stragglers = random.NextDouble() * 0.05,
        };
    }

    private static void Play(RegisterWorld world)
    {
        if (world.Setup.Opening >= Opening.OneListDiffers)
        {
            DifferingLists.Watch(world);
        }

        if (world.Setup.HasOnlyPassingFaults)
        {
            AnyMajority.AwaitVoters(world, Bound);
        }

        var script = new FaultScript(world);
        script.Begin();
        world.Run(world.Setup.Chaos);
        script.End();
        if (world.Setup.HasOnlyPassingFaults)
        {
            AnyMajority.Check(world, Bound);
        }

        Settle(world);
        if (world.Setup.Disaster != Disaster.None)
        {
            new Losses(world).Befall();
            Settle(world);
        }

        world.Count(world.Setup.IsByNumber, Happening.FoundedByNumber);
        world.Count(world.Setup.Drift > 0, Happening.ClockDrift);
        TableHistoryCheck.Check(world.History.Operations);
        var counts = world.Counts;
        if (counts[Happening.Commit] < MinCommits || counts[Happening.ProposerChange] == 0 || counts[Happening.Restart] + counts[Happening.EpochChange] == 0)
        {
            throw new ViolationException(NonVacuity, counts.ToString());
        }
    }

    /// <summary>Checks that the users of each node get answers, and that there are enough voters.</summary>
    private static void Settle(RegisterWorld world)
    {
        var before = world.Nodes.ToDictionary(node => node, node => node.Client.Answered);
        if (!world.Run(Bound, () => world.Nodes.TrueForAll(node => node.Client.Answered >= before[node] + ClientTurns)))
        {
            throw new ViolationException(
                Progress,
                $"nodes {string.Join(' ', world.Nodes.Where(node => node.Client.Answered < before[node] + ClientTurns).Select(node => node.Index))} got no "
                + $"answers: {Describe(world)}");
        }

        if (!world.Run(Bound, () => world.Chosen.Latest is { } latest && latest.Acceptors.All(seat => IsFilled(world, latest, seat))))
        {
            throw new ViolationException(Progress, $"a seat stays empty: {Describe(world)}");
        }
    }

    private static bool IsFilled(RegisterWorld world, Configuration configuration, AcceptorId seat) =>
        world.Find(seat) is { IsUp: true } node && node.Acceptor.Self == seat && node.Acceptor.Register.Epoch == configuration.Epoch;

    private static string Describe(RegisterWorld world) => string.Join("; ", world.Nodes.Select(node =>
        $"{node.Index}: acceptor {node.Acceptor.Self} in {node.Acceptor.Register.Epoch} promised {node.Acceptor.PromisedBallot}, "
        + $"proposer in {node.Proposer.Register.Epoch} leads {node.Proposer.IsLeading} waiting {node.Proposer.WaitingCount}"))
            + $"; latest {world.Chosen.Latest}; {world.Counts}";
}
