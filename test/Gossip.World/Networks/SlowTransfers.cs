namespace Gossip.World;

/// <summary>A message that takes longer than its resend timer crosses the link only once.</summary>
internal static class SlowTransfers
{
    private const int Counted = 216;

    public static Task BroadcastAsync(NodeWorld world) => PlayAsync(world, size: 3_000_000, static (from, _, payload) =>
        from.Messages.SendAsync(Target.All, Counted, payload, new SendOptions { Delivery = Delivery.BestEffort }));

    public static Task SendInPartsAsync(NodeWorld world) => PlayAsync(world, size: 6_000_000, static (from, to, payload) =>
        from.Messages.SendAsync(Target.Node(to.Id), Counted, payload, new SendOptions { Timeout = TimeSpan.FromSeconds(30) }));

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
