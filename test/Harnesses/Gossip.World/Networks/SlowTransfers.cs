namespace Gossip.World;

/// <summary>A message that takes longer than its resend timer crosses the link only once, and a slow write keeps its place.</summary>
internal static class SlowTransfers
{
    private const int Counted = 216;

    public static Task BroadcastAsync(NodeWorld world) => PlayAsync(world, size: 3_000_000, static (from, _, payload) =>
        from.Messages.SendAsync(Target.All, Counted, payload, new SendOptions { Delivery = Delivery.BestEffort }));

    public static Task SendInPartsAsync(NodeWorld world) => PlayAsync(world, size: 6_000_000, static (from, to, payload) =>
        from.Messages.SendAsync(Target.Node(to.Id), Counted, payload, new SendOptions { Timeout = TimeSpan.FromSeconds(30) }));

    /// <summary>The delete is small enough for the bypass, and the write before it is not.</summary>
    public static async Task SaveThenClearAsync(NodeWorld world)
    {
        world.Network.Quality = new LinkQuality(RoundTripMs: 2, Mbit: 1000);
        var cluster = new NetworkCluster(world);
        await cluster.StartAsync(count: 3);
        var store = cluster.Voters[1].Node.Store;
        world.Network.Quality = new LinkQuality(RoundTripMs: 2, Mbit: 2);
        var bytes = new byte[50_000];
        new Random(1).NextBytes(bytes);

        for (var round = 0; round < 10; round++)
        {
            await Task.WhenAll(store.SetAsync("draft", MessagePayload.FromBytes(bytes)), store.DeleteAsync("draft"));
            if (await store.GetAsync("draft") is not null)
            {
                throw new ViolationException("order", $"in round {round}, a delete has overtaken the earlier write of its node");
            }
        }
    }

    /// <summary>A worker's uploads fill its link. Its writes of up to 4 KiB must not wait for them, and must keep their order.</summary>
    public static async Task WriteDuringUploadAsync(NodeWorld world)
    {
        var cluster = new NetworkCluster(world);
        await cluster.StartAsync(count: 4);
        var worker = cluster.Members.Except(cluster.Voters).Single();
        var coordinator = cluster.Coordinator;
        world.Network.Quality = new LinkQuality(RoundTripMs: 2, Mbit: 10);
        world.Watch(UploadAsync());
        await world.PassAsync(2);

        foreach (var (size, pause) in new[] { (3000, 0.5), (4096, 0.5), (1500, 0.05), (200, 0.02) })
        {
            List<Task<TimeSpan>> writes = [];
            for (var end = world.Time.Now + TimeSpan.FromSeconds(8); world.Time.Now < end; await world.PassAsync(pause))
            {
                writes.Add(SaveThenClearAsync($"draft/{writes.Count}", size));
            }

            var slowest = (await Task.WhenAll(writes)).Max();
            world.Result += $" {size} bytes: {slowest.TotalSeconds:0.00} s;";
            if (slowest > TimeSpan.FromSeconds(1))
            {
                throw new ViolationException("delay", $"a write of {size} bytes has waited {slowest} behind an upload");
            }
        }

        async Task UploadAsync()
        {
            while (!world.IsOver)
            {
                await cluster.SendAsync(worker, coordinator, 4_000_000);
            }
        }

        async Task<TimeSpan> SaveThenClearAsync(string key, int size)
        {
            var bytes = new byte[size];
            new Random(size).NextBytes(bytes);
            var begun = world.Time.Now;
            await Task.WhenAll(worker.Node.Store.SetAsync(key, MessagePayload.FromBytes(bytes)), worker.Node.Store.DeleteAsync(key));
            var duration = world.Time.Now - begun;
            return await worker.Node.Store.GetAsync(key) is null
                ? duration
                : throw new ViolationException("order", $"a delete has overtaken the earlier write of {size} bytes");
        }
    }

    private static async Task PlayAsync(NodeWorld world, int size, Func<GossipNode, GossipNode, MessagePayload, ValueTask<SendResult>> send)
    {
        world.Network.Quality = new LinkQuality(RoundTripMs: 2, Mbit: 4);
        var cluster = await Deployment.StartAsync(world, new Layout(2, Seeds: 1));
        cluster.IsIdle = true;
        await world.PassAsync(5);
        var handled = 0;
        cluster[1].Node.Messages.HandleInline(Counted, (_, _) => handled++);
        var bytes = new byte[size];
        new Random(1).NextBytes(bytes);

        var before = world.Network.BytesSent;
        await send(cluster[0].Node, cluster[1].Node, MessagePayload.FromBytes(bytes));
        await world.PassAsync(20);

        var sent = world.Network.BytesSent - before;
        if (handled != 1 || sent > 1.2 * size)
        {
            throw new ViolationException("traffic", $"a message of {size} bytes was handled {handled} times, and took {sent} bytes");
        }
    }
}
