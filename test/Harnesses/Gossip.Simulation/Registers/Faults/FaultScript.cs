using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>The faults of a world.</summary>
internal sealed class FaultScript(RegisterWorld world)
{
    private static readonly TimeSpan PauseBetween = TimeSpan.FromMilliseconds(700);
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(3);

    /// <summary>The longest passing fault. It exceeds the time after which a dead or silent voter is replaced.</summary>
    private static readonly TimeSpan Lasting = TimeSpan.FromSeconds(9);
    private static readonly TimeSpan SlowestFlush = TimeSpan.FromMilliseconds(120);
    private const double KillAgain = 0.5;
    private const int Three = 3;
    private const int Two = 2;
    private readonly long _end = world.Now + world.Setup.Chaos.Ticks;

    private readonly ConcertedFaults _concerted = new(world);

    private Action[] Faults => world.Setup.HasOnlyPassingFaults ? Passing : world.Setup.HasConcertedFaults ? [.. Usual, .. _concerted.All(this)] : Usual;

    private Action[] Passing =>
        [Partition, CutOneWay, CutLink, CutLink, Pause, KillAny, KillProposer, SlowDisk, HangDisk, FailDisk, RestartOneByOne, RestartAll];

    private Action[] Usual =>
    [
        Partition, Partition, CutOneWay, Pause, KillAny, KillAny, KillProposer, KillProposer, KillNewcomer, SlowDisk,
        HangDisk, Retire, Retire, RestartOneByOne, RestartAll,
    ];

    public void Begin()
    {
        if (!world.Setup.HasOnlyPassingFaults)
        {
            Retire();
        }

        Plan();
    }

    /// <summary>Ends all faults.</summary>
    public void End()
    {
        world.IsCalm = true;
        world.Network.HealAll();
        world.Retired.Clear();
        foreach (var node in world.Nodes)
        {
            (node.Disk.Slowness, node.Disk.HungUntil) = (TimeSpan.Zero, 0);
            if (!node.IsUp)
            {
                Restart(node);
            }

            node.Resume();
        }
    }

    private void Plan() => world.After(world.Between(TimeSpan.Zero, world.Setup.HasOnlyPassingFaults ? Lasting : PauseBetween * 2), () =>
    {
        if (world.Now < _end)
        {
            Faults[world.Random.Next(Faults.Length)]();
            Plan();
        }
    });

    public bool IsOver => world.Now >= _end;

    public RegisterNode Any() => world.Nodes[world.Random.Next(world.Nodes.Count)];

    /// <summary>Draws the duration of a fault.</summary>
    public TimeSpan While() => world.Between(Short, world.Setup.HasOnlyPassingFaults ? Lasting : Long);

    /// <summary>Changes which nodes offer to vote, from one of them to all, so that the number of voters changes, too.</summary>
    private void Retire()
    {
        world.Retired.Clear();
        for (var retiring = world.Random.Next(world.Nodes.Count); retiring > 0; retiring--)
        {
            world.Retired.Add(world.Random.Next(world.Nodes.Count));
        }

        if (world.Setup.Opening != Opening.Together && world.Chosen.Epoch == 0)
        {
            world.Retired.RemoveWhere(node => node < world.Setup.Founders); // otherwise these worlds would rarely create a register
        }
    }

    private void Partition()
    {
        world.Counts.Count(Happening.Partition);
        var side = world.Random.Next((1 << world.Nodes.Count) - 2) + 1;
        CountSides(side);
        Cut((from, to) => ((side >> from) & 1) != ((side >> to) & 1));
    }

    /// <summary>Counts the kind of a partition: five nodes in three and two, and the side of the coordinator.</summary>
    private void CountSides(int side)
    {
        var here = int.PopCount(side);
        var isThreeToTwo = Math.Max(here, world.Nodes.Count - here) == Three && Math.Min(here, world.Nodes.Count - here) == Two;
        if (isThreeToTwo)
        {
            world.Counts.Count(Happening.ThreeToTwo);
        }

        if (world.Chosen.Latest is { } latest && world.Nodes.Find(node => node is { IsUp: true, Proposer.IsLeading: true }) is { } leader)
        {
            var withLeader = latest.Acceptors.Count(seat => world.Find(seat) is { } voter && ((side >> voter.Index) & 1) == ((side >> leader.Index) & 1));
            world.Counts.Count(withLeader >= latest.Majority ? Happening.LeaderInMajority : Happening.LeaderInMinority);
        }
    }

    private void CutOneWay()
    {
        world.Counts.Count(Happening.OneWayCut);
        var (victim, isDeaf) = (Any().Index, world.Chance(KillAgain));
        Cut((from, to) => (isDeaf ? to : from) == victim);
    }

    /// <summary>Cuts one link of the coordinator. Gossip still reaches all nodes.</summary>
    private void CutLink()
    {
        var (one, other) = ((world.Nodes.Find(node => node is { IsUp: true, Proposer.IsLeading: true }) ?? Any()).Index, Any().Index);
        Cut((from, to) => (from, to) == (one, other) || (from, to) == (other, one));
    }

    /// <summary>A node's storage cannot be written for a while, as on a full disk.</summary>
    private void FailDisk()
    {
        var node = Any();
        var life = node.Life;
        node.Receive(life, () => node.Call(static (engine, now) => engine.OnStorageFailed(now)));
        world.At(Math.Min(world.Now + While().Ticks, _end), () => node.Receive(life, () => node.Call(static (engine, now) => engine.OnStorageRecovered(now))));
    }

    private void Cut(Func<int, int, bool> isCut)
    {
        var cuts = (from a in world.Nodes from b in world.Nodes where a != b && isCut(a.Index, b.Index) select (a.Index, b.Index)).ToList();
        cuts.ForEach(cut => world.Network.Cut(cut.Item1, cut.Item2));
        world.After(While(), () => cuts.ForEach(cut => world.Network.Heal(cut.Item1, cut.Item2)));
    }

    private void Pause()
    {
        var node = Any();
        if (node.IsUp && !node.IsPaused)
        {
            world.Counts.Count(Happening.Pause);
            var life = node.Life;
            node.Pause();
            world.After(While(), () =>
            {
                if (node.Life == life)
                {
                    node.Resume();
                }
            });
        }
    }

    private void KillAny() => Kill(Any(), While());

    private void KillProposer()
    {
        if (world.Nodes.Find(node => node is { IsUp: true, Proposer.IsLeading: true }) is { } leader)
        {
            world.Counts.Count(Happening.KilledProposer);
            Kill(leader, While());
            if (world.Chance(KillAgain))
            {
                world.After(While(), KillProposer);
            }
        }
    }

    /// <summary>Selects a node that got the value as a future voter, or that just became a voter.</summary>
    private void KillNewcomer()
    {
        var tries = 0;
        Wait();

        void Wait()
        {
            if (world.Nodes.Find(node => node.IsUp && node.Acceptor.Staged is not null) is { } newcomer)
            {
                if (Kill(newcomer, While()))
                {
                    world.Counts.Count(Happening.NewcomerKilled);
                }
            }
            else if (tries++ < 1000 && world.Now < _end)
            {
                world.After(TimeSpan.FromMilliseconds(1), Wait);
            }
        }
    }

    private void SlowDisk()
    {
        world.Counts.Count(Happening.SlowDisk);
        var disk = Any().Disk;
        disk.Slowness = world.Between(Short, SlowestFlush);
        world.After(While(), () => disk.Slowness = TimeSpan.Zero);
    }

    private void HangDisk()
    {
        world.Counts.Count(Happening.HungDisk);
        Any().Disk.HungUntil = world.Now + While().Ticks;
    }

    private void RestartOneByOne()
    {
        world.Counts.Count(Happening.RollingRestart);
        var at = TimeSpan.Zero;
        foreach (var node in world.Nodes)
        {
            world.After(at, () => Kill(node, Short));
            at += world.Between(Short * 2, Long / 2);
        }
    }

    private void RestartAll()
    {
        world.Counts.Count(Happening.RestartOfAll);
        world.Nodes.ForEach(node => Kill(node, While()));
    }

    /// <summary>Crashes a node and restarts it later, if the register can survive the loss of its storage.</summary>
    public bool Kill(RegisterNode node, TimeSpan forSoLong)
    {
        if (!node.IsUp || IsOver || !MayLose([node]))
        {
            return false;
        }

        world.Counts.Count(Happening.Kill);
        node.Kill();
        world.After(forSoLong, () =>
        {
            if (!node.IsUp)
            {
                Restart(node);
            }
        });
        return true;
    }

    public void Restart(RegisterNode node)
    {
        world.Counts.Count(Happening.Restart);
        if (!node.IsDurable)
        {
            world.Counts.Count(Happening.StoreLost);
        }

        node.Start();
    }

    /// <summary>
    /// Whether these nodes may crash. A majority of replicas must remain, or the register is lost. And bootstrap nodes without a disk must not restart
    /// before the first epoch is open, because they do not vote a second time.
    /// </summary>
    public bool MayLose(IReadOnlyCollection<RegisterNode> victims)
    {
        if (victims.Any(victim => !victim.IsDurable && victim.Index < world.Setup.Founders) && !IsOpen())
        {
            return false;
        }

        return victims.All(victim => victim.IsDurable) || world.Precious.All(seats => seats.Count(IsGone) <= (seats.Length - 1) / 2);

        bool IsOpen() => world.Chosen.Latest is { } latest
            && latest.Acceptors.Count(seat => world.Find(seat) is { IsUp: true } node && node.Acceptor.Self == seat && node.Acceptor.Register.Epoch > 0)
                >= latest.Majority;

        bool IsGone(AcceptorId seat) =>
            world.Find(seat) is not { } node || (!node.IsDurable && (!node.IsUp || victims.Contains(node))) || node.Acceptor.Self != seat;
    }
}
