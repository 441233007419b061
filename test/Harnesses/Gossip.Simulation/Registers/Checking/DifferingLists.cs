namespace Gossip.Simulation.Registers;

/// <summary>
/// Bootstrap nodes with different lists. If they learn of each other in time, they create no register and report the difference. An operator then
/// corrects the lists and restarts the nodes. Without gossip between them, a majority of one list may vote or even create a register. <see
/// cref="ChosenChain"/> finds a second one.
/// </summary>
internal static class DifferingLists
{
    public const string Rule = "lists-differ";
    private static readonly TimeSpan Watched = TimeSpan.FromSeconds(4);

    public static void Watch(RegisterWorld world)
    {
        world.Run(Watched);

        // Sometimes a node has not reached the others for a while.
        var all = world.Run(Watched, () => world.Chosen.Epoch > 0 || world.Nodes.Where(IsFounder).All(SaysWhy));
        if (world.Chosen.Epoch > 0)
        {
            RequireMajority(world);
            world.Counts.Count(Happening.FoundedUnheard);
            return;
        }

        if (!all)
        {
            throw new ViolationException(
                Rule,
                "not all founders say why nothing is founded: "
                + $"{string.Join("; ", world.Nodes.Where(IsFounder).Select(founder => founder.Engine.Diagnosis.DescribeUnavailability(founder.Clock.Now)))}");
        }

        world.Counts.Count(world.Setup.Opening switch
        {
            Opening.OneListDiffers => Happening.OneListDiffered,
            Opening.TwoLists => Happening.TwoLists,
            _ => Happening.ListsDiffered,
        });
        Correct(world);
    }

    /// <summary>Three lists with one bootstrap node each, none of which has a majority.</summary>
    private static void RequireMajority(RegisterWorld world)
    {
        if (world.Setup.Opening == Opening.ListsDiffer)
        {
            throw new ViolationException(Rule, $"{world.Chosen.Latest} was founded, and no list has a majority");
        }
    }

    private static void Correct(RegisterWorld world)
    {
        var isVoted = world.Nodes.Exists(node => node.Acceptor.Value is not null);
        foreach (var founder in world.Nodes.Where(IsFounder).ToList())
        {
            founder.Kill();
            founder.Founders = world.Founders;
            founder.Start(isFirst: true);
        }

        if (!isVoted)
        {
            return;
        }

        // An acceptor that voted on a wrong list stays bound to it. Its node reports that the directory has to be removed.
        world.Run(Watched, () => world.Chosen.Epoch > 0);
        foreach (var founder in world.Nodes.Where(node => world.Chosen.Epoch == 0 && IsFounder(node) && Says(node, "remove its data directory")).ToList())
        {
            world.Counts.Count(Happening.DirectoryRemoved);
            founder.Kill();
            founder.RemoveStorage();
            founder.Start(isFirst: true);
        }
    }

    private static bool IsFounder(RegisterNode node) => node.Founders.Contains(node.Address);

    private static bool SaysWhy(RegisterNode node) => Says(node, "has different initial nodes");

    private static bool Says(RegisterNode node, string what) =>
        node.Engine.Diagnosis.DescribeUnavailability(node.Clock.Now).Contains(what, StringComparison.Ordinal);
}
