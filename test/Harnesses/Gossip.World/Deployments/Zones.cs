using Gossip.Paxos;

namespace Gossip.World;

/// <summary>The voters must be spread over zones and machines, and must then stay where they are.</summary>
internal static class Zones
{
    private const int SeedsOutvotedEvent = 121;

    /// <summary>Two nodes in each of three zones. The first three are the seeds.</summary>
    public static Layout Six { get; } = new(6, Seeds: 3, Directories.All) { Zones = "abc" };

    /// <summary>Three seeds share a zone. The next two nodes get two other zones.</summary>
    public static Layout SeedsInOne { get; } = new(3, Seeds: 3) { Zones = "aaabc" };

    /// <summary>The same with directories, with which the seeds are no initial nodes.</summary>
    public static Layout SeedsInOneWithInit { get; } = SeedsInOne with { Directories = Directories.All };

    /// <summary>Three programs on one machine.</summary>
    public static Layout Crowded { get; } = new(3, Seeds: 1, Directories.All) { Crowd = 3 };

    /// <summary>Two machines join, and the first one is lost with its three programs.</summary>
    public static async Task LoseCrowdedMachineAsync(Deployment cluster)
    {
        var crowd = cluster.Wanted;
        await cluster.ScaleAsync(5);
        await Recovery.DemandWorkingAsync(cluster);
        await DemandSpreadAsync(cluster);
        foreach (var program in crowd)
        {
            program.IsWanted = false;
            await cluster.CrashAsync(program);
        }

        await DemandWritesAsync(cluster, cluster.Wanted);
    }

    /// <summary>The spread gives two workers the majority. Each seed must warn once, and report it to the tool.</summary>
    public static async Task AddWorkersAsync(Deployment cluster)
    {
        await cluster.ScaleAsync(5);
        await Recovery.DemandWorkingAsync(cluster);
        await DemandSpreadAsync(cluster);

        var report = await cluster[1].Node.GetHealthProblemsAsync(cluster[0].Node.Id) ?? "";
        string[] expected = [$"{cluster[3].Node.View.Local.Address}", $"{cluster[4].Node.View.Local.Address}", "Table:Votes = false"];
        if (CountWarnings(cluster[0]) != 1 || !expected.All(report.Contains) || report.Contains("Degraded", StringComparison.Ordinal))
        {
            throw new ViolationException("advice", $"an outvoted seed has warned {CountWarnings(cluster[0])} times, and reports: {report}");
        }
    }

    /// <summary>With the advised setting, the seeds keep their votes, and the loss of both workers fails no write.</summary>
    public static async Task AddWorkersWithoutVotesAsync(Deployment cluster)
    {
        var seeds = cluster.Wanted;
        cluster.MayVote = false;
        await cluster.ScaleAsync(5);
        await cluster.World.PassAsync(30);
        foreach (var worker in cluster.Wanted.Except(seeds))
        {
            worker.IsWanted = false;
            await cluster.CrashAsync(worker);
        }

        await DemandWritesAsync(cluster, seeds);
        if (seeds.Sum(CountWarnings) > 0)
        {
            throw new ViolationException("advice", "a seed has warned of workers that do not vote");
        }
    }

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

        if (cluster.Wanted.Sum(CountWarnings) > 0)
        {
            throw new ViolationException("advice", "a node has warned of the spread, although each zone has a seed");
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

    /// <summary>Demands of a working cluster that no vote could move to an emptier zone or machine, and that none moves.</summary>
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
            if (spares.FirstOrDefault(spare => Gain(voter, spare, ZoneOf) >= 2 || SpreadsMachines(voter, spare)) is { } better)
            {
                throw new ViolationException("zones", $"the voters are {string.Join(' ', voters)}, although {better} could replace {voter}");
            }
        }

        Configuration Voters() => cluster.Wanted[0].Node.TableOrNull!.Agreement.Voters!;

        bool SpreadsMachines(Instance from, Instance to) => Gain(from, to, MachineOf) >= 2 && (Gain(from, to, ZoneOf) > 0 || ZoneOf(from) == ZoneOf(to));

        string MachineOf(Instance instance) => $"{cluster.World.Network.AddressOf(instance.Machine).ToIPAddress()}";

        int Gain(Instance from, Instance to, Func<Instance, string> placeOf) =>
            voters.Count(voter => placeOf(voter) == placeOf(from)) - voters.Count(voter => placeOf(voter) == placeOf(to));
    }

    private static async Task DemandWritesAsync(Deployment cluster, IEnumerable<Instance> spared)
    {
        try
        {
            await Task.WhenAll(spared.Select(instance => cluster.Store.CountAsync(instance.Process)));
        }
        catch (GossipException e)
        {
            throw new ViolationException("zones", $"the loss of one zone or machine fails a write: {e.Message}");
        }
    }

    private static int CountWarnings(Instance instance) => instance.Process.Logged.Count(static id => id == SeedsOutvotedEvent);

    private static string ZoneOf(Instance instance) => instance.Node.Options.Table!.Zone;

    private static AcceptorId IdOf(Instance instance) => instance.Node.TableOrNull!.Agreement.Setup.Acceptor;
}
