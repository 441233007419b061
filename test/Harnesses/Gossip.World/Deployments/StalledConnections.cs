using System.Buffers;

namespace Gossip.World;

/// <summary>
/// After an outage, TCP can wait for as long again before it retransmits. A connection that still works in the other direction is replaced too.
/// </summary>
internal static class StalledConnections
{
    /// <summary>TCP retransmits after 25.4 and 51 s, so an old connection stays stalled for over 20 s after this cut.</summary>
    private const double CutSeconds = 28;

    /// <summary>A client checks its connections every 2 s. A replacement takes two trials, and a packet of the member can void a third.</summary>
    private const double RecoverySeconds = 8;

    /// <summary>TCP retransmits after 51 and 102 s. A replaced connection that stays silent would be closed in between.</summary>
    private const double LongCutSeconds = 53;

    private const int Greeting = 214;
    private const int Echo = 215;

    public static async Task SendFromClientAsync(Deployment cluster)
    {
        var client = cluster.StartClient();
        await cluster.World.PassAsync(3);
        await SendAfterCutAsync(cluster, client, cluster[0].Process);
    }

    public static Task SendFromMemberAsync(Deployment cluster) => SendAfterCutAsync(cluster, cluster[1].Process, cluster[0].Process);

    /// <summary>A stream stays on the replaced connection. The member's keep-alives hold that connection open until TCP has recovered.</summary>
    public static async Task KeepStreamOfClientAsync(Deployment cluster)
    {
        var client = cluster.StartClient();
        var member = cluster[0].Process;
        member.Node.Streams.Handle(Echo, static async (stream, token) => await stream.Input.CopyToAsync(stream.Output, token));
        await cluster.World.PassAsync(3);
        cluster.IsIdle = true;
        cluster.World.Network.BacksOff = true;
        await using var stream = await client.Node.Streams.OpenAsync(member.Node.Id, Echo);

        var cut = cluster.Faults.CutAsync([client.Machine], [member.Machine], LongCutSeconds, isOneWay: true);
        await stream.Output.WriteAsync(new byte[] { 7 });
        await cut;
        var read = await stream.Input.ReadAsync();

        if (read.Buffer.ToArray() is not [7])
        {
            throw new ViolationException("stalled", "a stream has lost a byte");
        }
    }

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
