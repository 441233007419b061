namespace Gossip.World;

/// <summary>
/// The coordinator outlives both other voters for minutes. When they return, the votes must not move to spare nodes that have ended meanwhile.
/// </summary>
internal static class ReturningQuorum
{
    public static Layout Five { get; } = new(5, Seeds: 3, Directories.All);

    public static async Task LoseSparesAsync(Deployment cluster)
    {
        var world = cluster.World;
        cluster.IsIdle = true;
        await world.PassAsync(15);
        var coordinator = cluster.Instances.MaxBy(static one => one.Node.TableOrNull!.Agreement.Engine.Proposer.ChosenBallot);
        var spares = cluster.Instances.FindAll(static one => !one.Node.TableOrNull!.Agreement.Engine.IsVoter);
        var voters = cluster.Instances.FindAll(one => one != coordinator && !spares.Contains(one));

        await Task.WhenAll(voters.Select(cluster.CrashAsync));
        await world.PassAsync(80);
        spares.ForEach(static spare => spare.IsWanted = false);
        await Task.WhenAll(spares.Select(cluster.CrashAsync));
        await world.PassAsync(world.Pick(0, 30));
        await Task.WhenAll(voters.Select(cluster.StartAsync));
        await world.PassAsync(10);
        cluster.IsIdle = false;
    }
}
