namespace Gossip.World;

/// <summary>After an outage, TCP can wait for as long again before it retransmits. A connection that still works in the other direction is replaced too.</summary>
internal static class StalledConnections
{
    /// <summary>TCP retransmits after 25.4 and 51 s, so an old connection stays stalled for over 20 s after this cut.</summary>
    private const double CutSeconds = 28;

    /// <summary>A client checks its connections every 2 s. A replacement takes two trials, and a packet of the member can void a third.</summary>
    private const double RecoverySeconds = 8;

    private const int Greeting = 214;

    public static async Task SendFromClientAsync(Deployment cluster)
    {
        var client = cluster.StartClient();
        await cluster.World.PassAsync(3);
        await SendAfterCutAsync(cluster, client, cluster[0].Process);
    }

    public static Task SendFromMemberAsync(Deployment cluster) => SendAfterCutAsync(cluster, cluster[1].Process, cluster[0].Process);

    private static async Task SendAfterCutAsync(Deployment cluster, NodeProcess sender, NodeProcess receiver)
    {
        var world = cluster.World;
        cluster.IsIdle = true;
        world.Network.BacksOff = true;
        receiver.Node.Messages.HandleInline(Greeting, static (_, _) => { });
        await SendAsync(sender, receiver);
        await world.PassAsync(world.Between(2, 4));

        var cut = cluster.Faults.CutAsync([sender.Machine], [receiver.Machine], CutSeconds, isOneWay: true);
        var sending = SendAsync(sender, receiver);
        await cut;
        var healedAt = world.Time.Now;
        await sending;
        await world.PassAsync(0.1);
        await SendAsync(sender, receiver);

        var seconds = (world.Time.Now - healedAt).TotalSeconds;
        world.Result = $"messages arrive {seconds:F1} s after the cut";
        if (seconds > RecoverySeconds)
        {
            throw new ViolationException("stalled", world.Result);
        }
    }

    private static async Task SendAsync(NodeProcess sender, NodeProcess receiver)
    {
        var options = new SendOptions { Timeout = TimeSpan.FromMinutes(1) };
        var result = await sender.Node.Messages.SendAsync(Target.Node(receiver.Node.Id), Greeting, MessagePayload.Empty, options);
        result.EnsureHandled();
    }
}
