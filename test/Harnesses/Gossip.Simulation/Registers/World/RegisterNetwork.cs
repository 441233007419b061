namespace Gossip.Simulation.Registers;

/// <summary>Delivers bytes between nodes. They can be late, duplicated, reordered or lost.</summary>
internal sealed class RegisterNetwork(RegisterWorld world)
{
    private static readonly TimeSpan StragglerMax = TimeSpan.FromMilliseconds(400);
    private readonly HashSet<(int From, int To)> _cuts = [];

    /// <summary>A node that reaches no other one, whatever links are cut or healed.</summary>
    public int? Isolated { get; set; }

    public bool IsCut(int from, int to) => from != to && (from == Isolated || to == Isolated || _cuts.Contains((from, to)));

    public void Cut(int from, int to) => _cuts.Add((from, to));

    public void Heal(int from, int to) => _cuts.Remove((from, to));

    public void HealAll() => _cuts.Clear();

    /// <summary>Sends a message, and reports its arrival at a running process.</summary>
    public void Send(int from, int to, Action<RegisterNode> deliver)
    {
        if (IsCut(from, to))
        {
            world.Counts.Count(Happening.Cut);
            return;
        }

        if (from != to && !world.IsCalm && world.Chance(world.Setup.Loss))
        {
            world.Counts.Count(Happening.Lost);
            return;
        }

        Deliver(from, to, deliver);
        if (from != to && !world.IsCalm && world.Chance(world.Setup.Duplication))
        {
            world.Counts.Count(Happening.Duplicated);
            Deliver(from, to, deliver);
        }
    }

    private void Deliver(int from, int to, Action<RegisterNode> deliver)
    {
        var delay = from == to ? TimeSpan.Zero : world.Between(world.Setup.DelayMin, world.Setup.DelayMax);
        if (from != to && world.Chance(world.Setup.Stragglers))
        {
            world.Counts.Count(Happening.Delayed);
            delay = world.Between(delay, StragglerMax);
        }

        var target = world.Nodes[to];
        world.After(delay, () => target.Receive(() => deliver(target)));
    }
}
