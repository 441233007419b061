using Gossip.Runtime;
using Gossip.Security;

namespace Gossip.World;

/// <summary>A node forgets the clients that have left. One of them was only paused, and goes on as if it had been remembered.</summary>
internal static class Visits
{
    private const int Counted = 216;

    public static async Task PlayAsync(Deployment cluster)
    {
        cluster.IsIdle = true;
        var node = cluster[0].Node;
        var handled = 0;
        node.Messages.HandleInline(Counted, (_, _) => handled++);
        NodeProcess[] clients = [cluster.StartClient(), cluster.StartClient(), cluster.StartClient()];
        Array.ForEach(clients, client => client.Node.Messages.HandleInline(Counted, (_, _) => handled++));
        await cluster.World.PassAsync(3);
        await Task.WhenAll(clients.Select(TalkAsync));
        await clients[0].StopAsync();
        cluster.Faults.Crash(clients[1]);
        await cluster.World.PassAsync(3);
        Demand(kept: 3, messages: 6);

        clients[2].Time.Pause();
        await cluster.World.PassAsync(ClientExpiry.Absence.TotalSeconds + 600);
        Demand(kept: 0, messages: 6);

        clients[2].Time.Resume();
        await cluster.World.PassAsync(10);
        await TalkAsync(clients[2]);
        Demand(kept: 1, messages: 8);

        async Task TalkAsync(NodeProcess client)
        {
            await client.Node.Messages.SendAsync(Target.Node(node.Id), Counted, MessagePayload.Empty);
            await node.Messages.SendAsync(Target.Node(client.Node.Id), Counted, MessagePayload.Empty);
        }

        void Demand(int kept, int messages)
        {
            var lanes = node.Messages.Service.KnownPeers;
            var windows = ((SealedTransport)node.RuntimeOrNull!.Transport).WindowCount;
            if (lanes != kept || windows != kept || handled != messages)
            {
                throw new ViolationException("past-clients", $"{lanes} lanes and {windows} windows for {kept} clients, and {handled} of {messages} messages");
            }
        }
    }
}
