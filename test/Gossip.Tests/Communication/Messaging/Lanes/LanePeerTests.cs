using Gossip.Messaging;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Messaging.Lanes;

/// <summary>The lanes to one node in a <c>LaneTable</c>, with calls in an order that threads seldom have.</summary>
[Virtual]
public class LanePeerTests
{
    private const int Type = MessagingCluster.Type;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Two handlers can end at the same time, and long ones can follow both.</summary>
    [Fact]
    [Real]
    public void Answers_of_two_threads_are_sent_while_their_next_handlers_run()
    {
        var cluster = MessagingCluster.Of(2);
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
    [Real]
    public async Task Call_that_waits_for_a_place_gets_a_returned_one()
    {
        var cluster = MessagingCluster.Of(2);
        cluster.Network.Cut = (_, _, _) => true;
        var message = new LaneMessage(MessageMode.Reliable, Type, MessagePayload.Empty, TimeSpan.FromSeconds(5));
        for (var round = 0; round < LongAttribute.Size(sample: 200, whole: 2000); round++)
        {
            var table = TableOf(cluster.Nodes[0], new MessagingOptions { MaxPending = 1 });
            var peer = new LanePeer(table, cluster.Nodes[1].Self);
            Assert.True(table.Context.TryAcquireSlot());
            peer.Begin(new PostedCall { Timeout = TimeSpan.FromSeconds(5) }, message, QueueFullMode.Wait, table.Now);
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
        var cluster = MessagingCluster.Of(2);
        var (a, earlier) = (cluster.Nodes[0], cluster.Nodes[1]);
        var later = cluster.Restart(earlier);
        cluster.Publish();
        using var handler = later.Messages.Handle(Type, static (_, _) => default);

        Send(earlier, a, new LaneHeader { Target = a.Self, Lane = 1, AckedLane = 1, Acked = 1, IsRefusal = true });
        var result = await cluster.Run(a.Messages.SendAsync(Target.Node(later.Id), Type, MessagePayload.Empty, cancellationToken: Token).AsTask());

        Assert.Equal(SendOutcome.Handled, Assert.Single(result.Targets).Outcome);
    }

    /// <summary>Earlier versions put the number of the refused lane into the field for their own lane.</summary>
    [Fact]
    public async Task Restarted_node_is_heard_after_it_refused_a_lane_with_a_high_number()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, later) = (cluster.Nodes[0], cluster.Restart(cluster.Nodes[1]));
        cluster.Publish();
        using var handler = a.Messages.Handle(Type, static (_, _) => default);

        Send(later, a, new LaneHeader { Target = a.Self, Lane = 5, AckedLane = 5, Acked = 1, IsRefusal = true });
        var result = await cluster.Run(later.Messages.SendAsync(Target.Node(a.Id), Type, MessagePayload.Empty, cancellationToken: Token).AsTask());

        Assert.Equal(SendOutcome.Handled, Assert.Single(result.Targets).Outcome);
    }

    /// <summary>Earlier versions take the lane number of a refusal for a lane of its sender, and then ignore lower ones.</summary>
    [Fact]
    public void Refusal_of_an_earlier_generation_has_the_lowest_lane_number()
    {
        var cluster = MessagingCluster.Of(2);
        var (a, earlier) = (cluster.Nodes[0], cluster.Nodes[1]);
        var later = cluster.Restart(earlier);
        Send(a, later, new LaneHeader { Target = earlier.Self, Lane = 5, Number = 3, Stamp = 3 });
        LaneHeader refusal = default;
        cluster.Network.Cut = (_, _, packet) =>
            new WireReader(packet.AsSpan(PacketHeader.Size)) is var reader && reader.Next() && LaneHeader.TryRead(reader.Bytes, out refusal);

        cluster.Network.Step();

        Assert.Equal((true, 1UL, 5UL, 3UL), (refusal.RefusesTarget, refusal.Lane, refusal.AckedLane, refusal.Acked));
    }

    private static void Send(TestNode from, TestNode to, LaneHeader header)
    {
        var packet = new byte[LaneFrame.HeaderRoom];
        from.Header().Write(packet);
        var writer = new WireWriter(packet.AsSpan(PacketHeader.Size));
        header.Write(ref writer);
        from.Cluster.Network.Send(from, to.LocalEndpoint, packet.AsSpan(0, PacketHeader.Size + writer.Position), isFrame: true);
    }

    private static LaneTable TableOf(TestNode node, MessagingOptions? options = null) =>
        new(
            node,
            new(node),
            new Relay(node, bytesPerSecond: 0, new(), null!, null!),
            new MessagingCounters(),
            new BackgroundWorkTracker(),
            FlowDefaults.Resolve(options ?? new MessagingOptions(), hasOrleans: false));
}
