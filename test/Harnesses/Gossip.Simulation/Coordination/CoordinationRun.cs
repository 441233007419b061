using Gossip.Primitives;

namespace Gossip.Simulation.Coordination;

/// <summary>The result of one seed.</summary>
internal sealed record CoordinationResultOfSeed(ulong Seed, int Grants, int Losses, ulong Hash, long Events, ViolationException? Violation);

/// <summary>Runs one seed of the locks. Users take locks while nodes crash, pause, sleep and are cut off. After the faults, each user gets a lock.</summary>
internal static class CoordinationRun
{
    public const string Progress = "progress";

    public static CoordinationSetup Draw(ulong seed)
    {
        var random = new SeededRandom(~seed);
        var setup = new CoordinationSetup
        {
            Seed = seed,
            Nodes = 3 + random.Next(3),
            LosesMajority = random.Next(3) == 0,
            Loss = random.Next(2) * random.NextDouble() * 0.1,
            DelayMax = TimeSpan.FromMilliseconds(1 + random.Next(30)),
            Drift = random.Next(2) * 0.1,
            HasMixedLeases = random.Next(2) == 0,
            Stalls = random.Next(3) == 0,
            LeaseTime = TimeSpan.FromSeconds(random.Next(4) == 0 ? 30 : 10),
        };

        // A node that is no voter may have no copy. Only a cluster without data directories then begins anew by itself.
        return setup with { IsDurable = setup is not { LosesMajority: true, Nodes: > 3 } };
    }

    public static CoordinationResultOfSeed Play(CoordinationSetup setup, CoordinationBug? bug = null)
    {
        var world = new CoordinationWorld(setup, bug);
        ViolationException? violation = null;
        try
        {
            world.Start();
            new LockFaults(world).Begin();
            world.Run(setup.Chaos);
            Settle(world);
            if (setup.LosesMajority)
            {
                LoseMajority(world);
                Settle(world);
            }

            if (setup.LosesAllData)
            {
                LoseAllData(world);
                Settle(world);
            }

            world.Locks.CheckWrites();
        }
        catch (ViolationException e)
        {
            violation = e;
        }

        return new CoordinationResultOfSeed(setup.Seed, world.Locks.Grants, world.Locks.Losses, world.Trace.Value, world.Events, violation);
    }

    /// <summary>All nodes come back without their stores, and with the right time. They create a register that knows nothing of the earlier ones.</summary>
    private static void LoseAllData(CoordinationWorld world)
    {
        var latest = world.Nodes.Max(static node => node.Clock.Now.WallMicros);
        foreach (var node in world.Nodes)
        {
            node.Kill();
            node.LoseStore();
            node.Clock.Set(TimeSpan.FromMicroseconds((long)(latest - node.Clock.Now.WallMicros)));
        }

        world.Start();
    }

    /// <summary>A majority of the voters and all bootstrap nodes but one come back without their stores. The node that is left may hold locks.</summary>
    private static void LoseMajority(CoordinationWorld world)
    {
        var witness = world.Nodes[^1];
        world.IsCalm = false; // users work for longer
        world.Run(TimeSpan.FromSeconds(20));
        var parent = witness.Engine.HistoryId;
        foreach (var node in world.Nodes.Where(node => node != witness))
        {
            node.Kill();
            node.LoseStore();
            node.Start();
        }

        // An empty disk proves no loss, so an operator asks for the recovery, and again if it is refused.
        for (var attempt = 0; attempt < 5 && world.Setup.IsDurable && !world.Run(TimeSpan.FromSeconds(8), HasSuccessor); attempt++)
        {
            witness.Call(static (engine, now) => engine.Recover(now, new Ticket(1)));
        }

        if (!world.Run(TimeSpan.FromMinutes(1), HasSuccessor))
        {
            throw new ViolationException(Progress, $"no successor: {witness.Engine.Diagnosis.DescribeUnavailability(witness.Clock.Now.Time)}");
        }

        bool HasSuccessor() => witness.Engine.HistoryId.Parent == parent.Incarnation;
    }

    /// <summary>
    /// Waits until each user gets a lock. The bound covers failure detection, a succession with its pause, the end of old leases, and the work of the
    /// users one after the other.
    /// </summary>
    private static void Settle(CoordinationWorld world)
    {
        world.IsCalm = true;
        foreach (var node in world.Nodes)
        {
            world.Heal(node.Index);
            node.Resume();
            if (!node.IsUp)
            {
                node.Start();
            }
        }

        var users = world.Nodes.SelectMany(node => node.Users).ToDictionary(user => user, user => user.Granted);
        var bound = TimeSpan.FromSeconds(30) + (3 * world.Setup.LeaseTime) + (users.Count * TimeSpan.FromSeconds(8));
        if (!world.Run(bound, () => users.All(user => user.Key.Granted > user.Value)))
        {
            throw new ViolationException(Progress, $"{users.Count(user => user.Key.Granted == user.Value)} of {users.Count} users got no lock: "
                + string.Join("; ", world.Nodes.Select(node =>
                    $"{node.Index}: {node.Engine.Diagnosis.DescribeUnavailability(node.Clock.Now.Time)} leads {node.Engine.IsLeading}, "
                    + $"{node.Engine.WaitingCount} calls wait, {node.Agent.ClaimCount} claims")));
        }
    }
}
