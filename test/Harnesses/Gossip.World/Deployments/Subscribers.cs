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

    /// <summary>A client finds the replacements of all members before the old members do. Until they meet, only one side can know its subscription.</summary>
    public static async Task PublishBeforeMergeAsync(Deployment cluster)
    {
        cluster.IsIdle = true;
        await cluster.World.PassAsync(5);
        var client = cluster.StartClient();
        await cluster.World.PassAsync(1);
        var old = cluster.Wanted;
        cluster.Founding = TableFounding.Never; // a second table would excuse all misses
        old.ForEach(cluster.DeleteByForce);
        await cluster.World.PassAsync(0.5);

        await client.Node.JoinAsync([$"{cluster.World.Network.AddressOf(cluster[0].Machine)}"]);
        await cluster.Messages.PublishOrSubscribeAsync(client);
        await cluster.World.PassAsync(0.1);
        await Task.WhenAll(cluster.Messages.PublishOrSubscribeAsync(old[0].Process), cluster.Messages.PublishOrSubscribeAsync(cluster[0].Process));

        cluster.IsIdle = false;
        await cluster.World.PassAsync(15);

        // After the merge, the publishers of both sides must reach the client while its member stops.
        List<Instance> all = [.. old, .. cluster.Instances];
        var proxy = all.Single(static instance => instance.Node.Topics.SubscriptionCount > 0);
        await cluster.StopAsync(proxy);
        await Task.WhenAll(all.Select(instance => cluster.Messages.PublishOrSubscribeAsync(instance.Process)));
        await cluster.StartAsync(proxy);
        await cluster.World.PassAsync(4);
        foreach (var instance in old)
        {
            await cluster.StopAsync(instance);
        }
    }
}
