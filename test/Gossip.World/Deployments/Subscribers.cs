namespace Gossip.World;

/// <summary>Scenarios with clients that subscribe to a topic. <see cref="MessageUsers"/> publishes, and checks what they receive.</summary>
internal static class Subscribers
{
    /// <summary>In each round one member stays, and publishes while the others restart.</summary>
    public static async Task RollBesideClientAsync(Deployment cluster)
    {
        foreach (var publisher in cluster.Instances)
        {
            var client = cluster.StartClient();
            await cluster.World.PassAsync(6);
            foreach (var instance in cluster.Instances.Where(instance => instance != publisher))
            {
                await cluster.StopAsync(instance);
                await cluster.StartAsync(instance);
                await cluster.World.PassAsync(4);
            }

            await client.StopAsync();
        }
    }

    /// <summary>A lock delays the shutdown of each member. Until it has left, such a member answers no client that asks it to be the next proxy.</summary>
    /// <remarks>A client's id decides which members it asks, so several clients try in turn.</remarks>
    public static async Task StopMostMembersAsync(Deployment cluster)
    {
        for (var left = 4; left > 0; left--)
        {
            var client = cluster.StartClient();
            await cluster.World.PassAsync(6);
            var locks = await Task.WhenAll(cluster.Instances.Select(static async member => await member.Node.Locks.AcquireAsync($"work/{member}")));

            var stopping = cluster.ScaleAsync(1);
            await cluster.World.PassAsync(3);
            await Task.WhenAll(locks.Select(static held => held.DisposeAsync().AsTask()));
            await stopping;
            await cluster.World.PassAsync(4);

            await client.StopAsync();
            await cluster.ScaleAsync(cluster.Layout.Nodes);
            await cluster.World.PassAsync(1);
        }
    }

    /// <summary>Two members start long before their seed, and so join only after the client has subscribed there. Later, the seed stops.</summary>
    public static async Task PublishBeforeJoiningAsync(Deployment cluster)
    {
        var seed = cluster[0];
        await cluster.StopAsync(seed);
        cluster.Add();
        cluster.Add();
        await cluster.World.PassAsync(17);
        await cluster.StartAsync(seed);
        await cluster.World.PassAsync(0.1);
        cluster.StartClient();
        await cluster.World.PassAsync(25);

        await cluster.StopAsync(seed);
        await cluster.StartAsync(seed);
        await cluster.World.PassAsync(4);
    }
}
