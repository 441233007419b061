using Gossip.Agreement;

namespace Gossip.World;

/// <summary>Nodes with <see cref="TableOptions.Zone"/>. The voters must be spread over the zones, and must then stay where they are.</summary>
internal static class Zones
{
    /// <summary>Two nodes in each of three zones. The first three are the seeds.</summary>
    public static Layout Six { get; } = new(6, Seeds: 3, Directories.All) { Zones = "abc" };

    /// <summary>Restarts the nodes from the last to the first, and then cuts off each zone.</summary>
    public static async Task RollAndCutAsync(Deployment cluster)
    {
        foreach (var instance in Enumerable.Reverse(cluster.Wanted))
        {
            await cluster.StopAsync(instance);
            await cluster.World.PassAsync(2);
            await cluster.StartAsync(instance);
            await cluster.UntilReadyAsync(instance);
            await cluster.World.PassAsync(2);
        }

        foreach (var zone in cluster.Wanted.GroupBy(ZoneOf).ToList())
        {
            var cut = cluster.CutOffAsync([.. zone], 15);
            await cluster.World.PassAsync(5);
            await DemandWritesAsync(cluster, cluster.Wanted.Except(zone));
            await cut;
            await Recovery.DemandWorkingAsync(cluster);
            await DemandSpreadAsync(cluster);
        }
    }

    /// <summary>A zone is away for so long that its vote goes to another. The vote must return.</summary>
    public static async Task LoseZoneAsync(Deployment cluster)
    {
        cluster.IsIdle = true;
        await cluster.CutOffAsync(cluster.Wanted.FindAll(static instance => ZoneOf(instance) == "c"), 80);
        await Recovery.DemandWorkingAsync(cluster);
        await DemandSpreadAsync(cluster);
    }

    /// <summary>Demands of a working cluster that no vote could move to an emptier zone, and that none moves.</summary>
    public static async Task DemandSpreadAsync(Deployment cluster)
    {
        cluster.IsIdle = true;
        await cluster.World.UntilAsync(90, () => Voters().Acceptors.All(voter => cluster.Wanted.Exists(one => IdOf(one) == voter)));
        await cluster.World.PassAsync(5);
        var settled = Voters();
        await cluster.World.PassAsync(20);
        if (Voters().Epoch != settled.Epoch)
        {
            throw new ViolationException("zones", $"the votes have moved without a cause, from {settled} to {Voters()}");
        }

        var voters = cluster.Wanted.FindAll(one => settled.Contains(IdOf(one)));
        foreach (var voter in voters)
        {
            var spares = cluster.Wanted.Except(voters).Where(spare => spare.Disk is not null || voter.Disk is null);
            if (spares.FirstOrDefault(spare => VotesBeside(voter) - VotesBeside(spare) >= 2) is { } better)
            {
                throw new ViolationException("zones", $"the voters are {string.Join(' ', voters)}, although {better} could replace {voter}");
            }
        }

        Configuration Voters() => cluster.Wanted[0].Node.TableOrNull!.Agreement.Voters!;

        int VotesBeside(Instance instance) => voters.Count(voter => ZoneOf(voter) == ZoneOf(instance));
    }

    private static async Task DemandWritesAsync(Deployment cluster, IEnumerable<Instance> spared)
    {
        try
        {
            await Task.WhenAll(spared.Select(instance => cluster.Store.CountAsync(instance.Process)));
        }
        catch (GossipException e)
        {
            throw new ViolationException("zones", $"the loss of one zone fails a write: {e.Message}");
        }
    }

    private static string ZoneOf(Instance instance) => instance.Node.Options.Table!.Zone;

    private static AcceptorId IdOf(Instance instance) => instance.Node.TableOrNull!.Agreement.Setup.Acceptor;
}
