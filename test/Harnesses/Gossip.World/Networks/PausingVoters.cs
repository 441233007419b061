namespace Gossip.World;

/// <summary>A node's own pause says nothing about the other voters. It must neither cause a takeover nor prevent one.</summary>
internal static class PausingVoters
{
    /// <summary>A holder is cut off from the coordinator, and each of its pauses is as long as the silence of a failed voter.</summary>
    public static async Task StarveHolderAsync(NodeWorld world)
    {
        var cluster = await StartAsync(world);
        var coordinator = cluster.Coordinator;
        var holder = cluster.Voters[1];
        world.Network.Cut(holder.Machine, coordinator.Machine);
        world.Network.Cut(coordinator.Machine, holder.Machine);

        await cluster.FloodAsync("a pause", callers: 1, seconds: 15, async () =>
        {
            await PauseAsync(world, holder, seconds: 0.62);
            await world.PassAsync(0.04);
        });
    }

    /// <summary>The coordinator resumes with an overdue write of its own, and first reads the replies to heartbeats from before its pause.</summary>
    public static async Task PauseCoordinatorAsync(NodeWorld world)
    {
        var cluster = await StartAsync(world);
        var coordinator = cluster.Coordinator;
        var followers = Task.WhenAll(cluster.Voters[1..].Select(follower => PauseAsync(world, follower, seconds: 0.5)));
        var write = cluster.WriteAsync(coordinator, size: 100);
        await world.PassAsync(0.31); // two heartbeats are sent, but no poll has begun

        await Task.WhenAll(PauseAsync(world, coordinator, seconds: 0.8), followers, write);
        await world.PassAsync(1);

        if (cluster.Coordinator != coordinator)
        {
            throw new ViolationException("coordinator-stays", $"{coordinator} has had itself replaced after a short pause");
        }
    }

    private static async Task<NetworkCluster> StartAsync(NodeWorld world)
    {
        world.Network.Quality = new LinkQuality(RoundTripMs: 2, Mbit: 1000);
        var cluster = new NetworkCluster(world);
        await cluster.StartAsync(count: 3);
        await world.PassAsync(1);
        return cluster;
    }

    private static async Task PauseAsync(NodeWorld world, NodeProcess member, double seconds)
    {
        member.Time.Pause();
        await world.PassAsync(seconds);
        member.Time.Resume();
    }
}
