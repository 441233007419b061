using Gossip.Messaging;
using Gossip.Runtime;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Messaging.Lanes;

/// <summary>The lanes to one node in a <c>LaneTable</c>, with calls in an order that threads seldom have.</summary>
public class LanePeerTests
{
    private const int Type = TestCluster.Type;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Two handlers can end at the same time, and long ones can follow both.</summary>
    [Fact]
    public void Answers_of_two_threads_are_sent_while_their_next_handlers_run()
    {
        var cluster = TestCluster.Of(2);
        var peer = new LanePeer(TableOf(cluster.Nodes[0]), cluster.Nodes[1].Self);

        peer.AddHandled(1);
        peer.AddHandled(2);
        peer.Send(mayDefer: true);
        peer.Send(mayDefer: true);
        cluster.Clock.Advance(TimeSpan.FromMilliseconds(10));

        Assert.Equal(1, cluster.Network.Frames);
    }

    /// <summary>One thread fails to take a place while another one returns the last place. A race, so it needs many attempts.</summary>
    [Fact]
    [Long(IsSampled = true)]
    public async Task Call_that_waits_for_a_place_gets_a_returned_one()
    {
        var cluster = TestCluster.Of(2);
        cluster.Network.Cut = (_, _, _) => true;
        var message = new LaneMessage(MessageMode.Reliable, Type, MessagePayload.Empty, TimeSpan.FromSeconds(5));
        for (var round = 0; round < LongAttribute.Size(sample: 200, whole: 2000); round++)
        {
            var table = TableOf(cluster.Nodes[0], new MessagingOptions { MaxPending = 1 });
            var peer = new LanePeer(table, cluster.Nodes[1].Self);
            Assert.True(table.Context.TryAcquireSlot());
            _ = peer.SendAsync(message, TimeSpan.FromSeconds(5), QueueFullMode.Wait, failsFast: false, Token).AsTask();
            var (isReady, isReturned) = (false, false);
            var other = Task.Run(
                () =>
                {
                    while (!Volatile.Read(ref isReturned))
                    {
                        if (table.Context.TryAcquireSlot())
                        {
                            table.ReleaseSlots(1);
                        }

                        Volatile.Write(ref isReady, true);
                    }
                },
                Token);
            SpinWait.SpinUntil(() => Volatile.Read(ref isReady));
            Volatile.Write(ref isReturned, true);
            table.ReleaseSlots(1);
            await other;

            Assert.False(table.Context.TryAcquireSlot(), $"In round {round}, the call still waits beside a free place.");
            peer.Close();
        }
    }

    [Fact]
    public async Task Late_refusal_of_an_earlier_process_start_ends_no_call()
    {
        var cluster = TestCluster.Of(2);
        var (a, earlier) = (cluster.Nodes[0], cluster.Nodes[1]);
        var later = cluster.Restart(earlier);
        cluster.Publish();
        using var handler = later.Messages.Handle(Type, static (_, _) => default);
        var packet = new byte[LaneFrame.HeaderRoom];
        ((INodeContext)earlier).Header().Write(packet);
        var writer = new WireWriter(packet.AsSpan(PacketHeader.Size));
        new LaneHeader { Target = a.Self, Lane = 1, AckedLane = 1, Acked = 1, IsRefusal = true }.Write(ref writer);

        cluster.Network.Send(earlier, a.LocalEndpoint, packet.AsSpan(0, PacketHeader.Size + writer.Position), isFrame: true);
        var result = await cluster.Run(a.Messages.SendAsync(Target.Node(later.Id), Type, MessagePayload.Empty, cancellationToken: Token).AsTask());

        Assert.Equal(SendOutcome.Handled, Assert.Single(result.Targets).Outcome);
    }

    private static LaneTable TableOf(TestNode node, MessagingOptions? options = null) =>
        new(node, new MessagingCounters(), new BackgroundWorkTracker(), options ?? new MessagingOptions());
}
