namespace Gossip.Simulation.Registers;

/// <summary>
/// Checks that faults that pass leave three nodes as tolerant as they were: any two of them can write without the third. The check begins when the faults
/// end, and never connects all three, so the cluster cannot repair itself first.
/// </summary>
internal static class AnyMajority
{
    public const string Rule = "any-majority";
    public const int Nodes = 3;
    private const int Answers = 4;

    /// <summary>Runs the world until all nodes vote.</summary>
    public static void AwaitVoters(RegisterWorld world, TimeSpan bound)
    {
        if (!world.Run(bound, () => world.Nodes.TrueForAll(node => node is { IsUp: true, Acceptor: { IsVoter: true, Register.Epoch: > 0 } })))
        {
            throw new ViolationException(RegisterRun.Progress, $"not all nodes became voters: {world.Chosen.Latest}");
        }
    }

    public static void Check(RegisterWorld world, TimeSpan bound)
    {
        foreach (var absent in world.Nodes)
        {
            world.Network.Isolated = absent.Index;
            var before = world.Nodes.Where(node => node != absent).ToDictionary(node => node, node => node.Client.Answered);
            var commits = world.Counts[Happening.Commit];
            if (!world.Run(
                bound, () => world.Counts[Happening.Commit] >= commits + Answers && before.All(node => node.Key.Client.Answered >= node.Value + Answers)))
            {
                throw new ViolationException(Rule, $"two connected nodes cannot write without node {absent.Index}: {world.Chosen.Latest}");
            }
        }

        world.Network.Isolated = null;
        if (world.Chosen.Configurations.SkipWhile(voters => voters.Acceptors.Length < Nodes).FirstOrDefault(voters => voters.Acceptors.Length < Nodes)
            is { } fewer)
        {
            throw new ViolationException(Rule, $"a fault lowered the number of voters for a while: {fewer}");
        }
    }
}
