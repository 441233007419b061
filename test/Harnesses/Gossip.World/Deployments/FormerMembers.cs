using Gossip.Runtime;
using Gossip.Security;
using Gossip.Swim;

namespace Gossip.World;

/// <summary>A node frees the lanes and ciphers of former members. One of them was only paused. It returns, and its old frames are replayed.</summary>
internal static class FormerMembers
{
    private const int Counted = 216;

    public static async Task PlayAsync(NodeWorld world)
    {
        var handled = 0;
        var processes = Enumerable.Range(1, 4).Select(machine => Start(world, machine)).ToList();
        processes.ForEach(process => process.Node.Messages.HandleInline(Counted, (_, _) => handled++));
        var node = processes[0].Node;
        await world.PassAsync(5);
        await Task.WhenAll(processes[1..3].Select(TalkAsync));
        List<byte[]> frames = [];
        world.Network.Rewrite = bytes =>
        {
            frames.Add(bytes.ToArray());
            return bytes;
        };
        await TalkAsync(processes[3]);
        world.Network.Rewrite = null;
        Demand(kept: 3, messages: 6);

        await processes[1].StopAsync();
        processes[2].Crash();
        processes[3].Time.Pause();
        world.Network.Cut(1, 4);
        await world.PassAsync((ProtocolTiming.Lan.TombstoneRetention + ClientExpiry.Absence).TotalSeconds + 1200);
        Demand(kept: 0, messages: 6);

        world.Network.Heal();
        processes[3].Time.Resume();
        await world.PassAsync(60);
        await TalkAsync(processes[3]);
        Demand(kept: 1, messages: 8);

        var line = world.Network.LinesOf(4).Last(static line => !line.Near.IsClosed && !line.Far.IsClosed);
        await (line.Near.Owner.Machine == 4 ? line.Near : line.Far).SendAsync(frames[0], CancellationToken.None);
        await world.PassAsync(1);
        Demand(kept: 1, messages: 8, replays: 1);

        async Task TalkAsync(NodeProcess member)
        {
            await member.Node.Messages.SendAsync(Target.Node(node.Id), Counted, MessagePayload.Empty);
            await node.Messages.SendAsync(Target.Node(member.Node.Id), Counted, MessagePayload.Empty);
        }

        void Demand(int kept, int messages, int replays = 0)
        {
            var transport = (SealedTransport)node.RuntimeOrNull!.Transport;
            var found = (node.Messages.Service.KnownPeers, transport.WindowCount, handled, transport.Counters.Replayed.Value);
            if (found != (kept, kept, messages, replays))
            {
                throw new ViolationException(
                    "past-members", $"lanes, windows, messages and refused replays are {found}, and not {(kept, kept, messages, replays)}");
            }
        }
    }

    private static NodeProcess Start(NodeWorld world, int machine) => new(world, machine, disk: null, options =>
    {
        options.EncryptionKeys.Add(Convert.ToBase64String([.. Enumerable.Range(0, 32).Select(static number => (byte)number)]));
        options.Seeds.Add($"{world.Network.AddressOf(1)}");
    });
}
