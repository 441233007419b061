namespace Gossip.Simulation.Coordination;

/// <summary>The faults of a world of locks, one after the other, and sometimes several at once.</summary>
internal sealed class LockFaults(CoordinationWorld world)
{
    private const double LongestFault = 25;
    private const double LongestCalm = 12;

    public void Begin()
    {
        Next();
        foreach (var node in world.Nodes.Where(_ => world.Setup.Stalls))
        {
            world.After(world.Between(0, 7), () => node.Stall(world.Between(0.3, 1), world.Between(3, 8)));
        }
    }

    private void Next() => world.After(world.Between(0, LongestCalm), () =>
    {
        if (world.Now < world.Setup.Chaos.Ticks)
        {
            Befall(Draw(), world.Between(0.1, LongestFault));
            Next();
        }
    });

    /// <summary>The answer to a renewal waits in the socket of a paused node, which is cut off when it continues.</summary>
    private void HoldUpAnswer(CoordinationNode node, int life, long until) => world.After(TimeSpan.FromMilliseconds(1), () =>
    {
        if (node.Life != life || !node.IsUp || node.IsPaused || world.Now > until)
        {
            return;
        }

        if (!node.IsRenewing)
        {
            HoldUpAnswer(node, life, until);
            return;
        }

        node.Pause(sleeps: false);
        world.After(world.Between(0.5, 3), () =>
        {
            if (node.Life == life)
            {
                world.Cut(node.Index, hears: false);
                node.Resume();
            }
        });
        world.After(world.Between(12, 25), () => world.Heal(node.Index));
    });

    private CoordinationNode Draw()
    {
        // The coordinator is the node whose faults matter most.
        var leader = world.Nodes.Find(node => node is { IsUp: true, IsPaused: false, Engine.IsLeading: true });
        return leader is not null && world.Chance(0.4) ? leader : world.Nodes[world.Random.Next(world.Nodes.Count)];
    }

    private void Befall(CoordinationNode node, TimeSpan time)
    {
        if (!node.IsUp || node.IsPaused)
        {
            return;
        }

        var life = node.Life;
        switch (world.Random.Next(7))
        {
            case 0:
                node.Kill();
                world.After(time, () =>
                {
                    if (!node.IsUp)
                    {
                        node.Start();
                    }
                });
                break;
            case 1 or 2:
                node.Pause(sleeps: world.Chance(0.3));
                node.Clock.Set(node.IsAsleep && world.Chance(0.5) ? -time : TimeSpan.Zero); // then the wall clock does not show the sleep
                world.After(time, () =>
                {
                    if (node.Life == life)
                    {
                        node.Resume();
                    }
                });
                break;
            case 3 or 4:
                world.Cut(node.Index, hears: world.Chance(0.3));
                world.After(time, () => world.Heal(node.Index));
                break;
            case 5:
                HoldUpAnswer(node, life, world.Now + TimeSpan.FromSeconds(4).Ticks);
                break;
            default:
                node.Clock.Set(world.Between(-30, 30));
                break;
        }
    }
}
