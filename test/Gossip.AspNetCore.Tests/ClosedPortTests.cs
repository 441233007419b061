using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>Nodes with both a port and a URL, of which only the URL can be reached.</summary>
[Real]
public sealed class ClosedPortTests
{
    [Fact]
    public async Task Broadcasts_and_messages_use_the_url()
    {
        using ClosedPort one = new(), other = new();
        var cluster = LocalCluster.NewName();
        await using var first = await WebNode.StartAsync(cluster, null, options => Advertise(options, one));
        await using var second = await WebNode.StartAsync(cluster, $"{one.Address}|{first.Url}", options => Advertise(options, other));
        await Awaiting.UntilAsync(() => LocalCluster.Sees(first.Node, second.Node) is { TcpOnly: true, State: MemberState.Alive });

        const int Type = WebNode.Copy + 1;
        var heard = 0;
        using var handler = second.Node.Messages.Handle(Type, (_, _) =>
        {
            Interlocked.Increment(ref heard);
            return default;
        });
        foreach (var target in new[] { Target.All, Target.Node(second.Node.Id) })
        {
            await first.Node.Messages.SendAsync(
                target, Type, MessagePayload.FromText("hello"), new SendOptions { Delivery = Delivery.BestEffort }, WebNode.Cancel);
        }

        await Awaiting.UntilAsync(() => Volatile.Read(ref heard) == 2);
    }

    private static void Advertise(GossipOptions options, ClosedPort port) =>
        (options.WebOnly, options.BindAddress, options.AdvertiseAddress) = (false, LocalCluster.AnyPort, port.Address);
}
