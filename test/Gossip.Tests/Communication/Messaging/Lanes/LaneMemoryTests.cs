using Xunit;

namespace Gossip.Tests.Messaging.Lanes;

/// <summary>Tests how long a node's <c>LaneTable</c> remembers the lanes of other nodes.</summary>
[Virtual]
public class LaneMemoryTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>A node can send before others see it, and clients are never in the view.</summary>
    [Fact]
    public async Task Message_of_a_node_outside_the_view_is_handled_once_when_the_view_changes()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        var handled = 0;
        using var handler = b.Messages.Handle(MessagingCluster.Type, (_, _) =>
        {
            Interlocked.Increment(ref handled);
            return default;
        });
        cluster.Network.Cut = (from, _, _) => from == b; // so that the message is sent again
        var send = a.Messages.SendAsync(Target.Node(b.Id), MessagingCluster.Type, MessagePayload.Empty, cancellationToken: Token).AsTask();
        await cluster.RunUntil(() => Volatile.Read(ref handled) == 1 && b.Messages.Service.RunningHandlers == 0);

        b.See(version: 100, [b]);
        cluster.Network.Cut = (_, _, _) => false;

        Assert.True((await cluster.Run(send)).Succeeded);
        Assert.Equal(1, handled);
    }
}
