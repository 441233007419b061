using System.Buffers.Binary;
using Gossip.Messaging;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Messaging.Lanes;

/// <summary>
/// Both sides of a lane, <c>OutgoingLane</c> and <c>IncomingLane</c>, as state machines on a network that loses, repeats and reorders packets.
/// </summary>
[Virtual]
public class LaneTests
{
    private const int Type = MessagingCluster.Type;
    private const int Messages = 400;
    private const int MaxSteps = 200_000;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 40)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Each_message_arrives_once_and_in_order_on_a_lossy_network(int seed)
    {
        var random = new Random(seed);
        var (sender, receiver) = (new OutgoingLane(3), new IncomingLane(new LaneOutbox()));
        List<(LaneHeader Header, byte[] Messages)> network = [];
        List<int> arrived = [];
        var sent = 0;
        for (var step = 0; arrived.Count < Messages; step++)
        {
            Assert.True(step < MaxSteps, $"Only {arrived.Count} messages arrived.");
            if (sent < Messages && random.Next(3) == 0)
            {
                Assert.Equal((ulong)sent + 1, sender.Add(Number(sent++), MessageMode.Reliable, default(LaneTime)));
            }

            if (random.Next(3) == 0 && sender.Next() is { } frame)
            {
                var packet = (Header(sender, frame), frame.Pack([]).ToArray());
                frame.EndSending();
                Transmit(packet, frame.Stamp);
            }

            if (network.Count > 0)
            {
                var index = random.Next(4) == 0 ? random.Next(network.Count) : 0;
                var packet = network[index];
                network.RemoveAt(index);
                Arrive(packet);
            }
            else if (sender.HasFramesInFlight)
            {
                Arrive((Header(sender, null), [])); // after a silence
            }
        }

        Assert.Equal(Enumerable.Range(0, Messages), arrived);
        sender.OnAcknowledged(receiver.Acknowledgement.Acked, receiver.Acknowledgement.HighestStamp, out _);
        Assert.Equal((0, false), (sender.Bytes, sender.HasUnsent));

        void Transmit((LaneHeader, byte[]) packet, ulong stamp)
        {
            switch (random.Next(8))
            {
                case 0:
                    break; // is lost
                case 1:
                    Assert.True(sender.OnFailure(stamp));
                    break;
                case 2:
                    network.Add(packet);
                    network.Add(packet);
                    break;
                default:
                    network.Add(packet);
                    break;
            }
        }

        void Arrive((LaneHeader Header, byte[] Messages) packet)
        {
            if (receiver.Accept(packet.Header, size: 0, now: default) == LaneArrival.Next)
            {
                Read(packet.Header, packet.Messages, arrived);
            }

            if (random.Next(3) != 0)
            {
                sender.OnAcknowledged(receiver.Acknowledgement.Acked, receiver.Acknowledgement.HighestStamp, out _);
            }
        }
    }

    [Fact]
    public void Skipped_message_keeps_its_number()
    {
        var lane = new OutgoingLane(1);
        for (var i = 0; i < 3; i++)
        {
            lane.Add(Number(i), MessageMode.Reliable, default(LaneTime));
        }

        lane.Find(2)!.Skip(2, count: 1);
        var frame = lane.Next()!;
        List<int> arrived = [];
        Read(Header(lane, frame), frame.Pack([]).ToArray(), arrived);

        Assert.Equal([0, 2], arrived);
    }

    [Fact]
    public void Lane_that_its_receiver_forgot_is_foreign()
    {
        var receiver = new IncomingLane(new LaneOutbox());
        Assert.Equal(LaneArrival.UnknownLane, receiver.Accept(new LaneHeader { Lane = 5, Number = 9, IsEstablished = true }, size: 0, now: default));
        Assert.Equal(LaneArrival.OutOfOrder, receiver.Accept(new LaneHeader { Lane = 5, Number = 2 }, size: 0, now: default));
        Assert.Equal(LaneArrival.Next, receiver.Accept(new LaneHeader { Lane = 6, Number = 1 }, size: 0, now: default));
        Assert.Equal(LaneArrival.Duplicate, receiver.Accept(new LaneHeader { Lane = 6, Number = 1, IsEstablished = true }, size: 0, now: default));
        Assert.Equal(LaneArrival.UnknownLane, receiver.Accept(new LaneHeader { Lane = 5, Number = 1 }, size: 0, now: default));
    }

    /// <summary>The first transmissions of both frames may have been accepted, before the other node forgot the lane and refused the second one.</summary>
    [Fact]
    public void Frame_behind_a_repeated_one_may_have_been_handled()
    {
        var lane = new OutgoingLane(1);
        for (var i = 0; i < 2; i++)
        {
            lane.Add(Number(i), MessageMode.Reliable, default(LaneTime));
            lane.Next()!.EndSending();
        }

        Assert.Equal(1UL, lane.FirstRefused(1));
        Assert.True(lane.Find(2)!.IsKnownUnhandled(lane.FirstRefused(1)));
        lane.Rewind();
        lane.Next()!.EndSending();

        Assert.False(lane.Find(2)!.IsKnownUnhandled(lane.FirstRefused(1)));
        Assert.Equal(0, lane.Restart(2, refused: 1));
    }

    [Fact]
    public void Message_after_a_gap_of_numbers_has_a_frame_of_its_own()
    {
        var lane = new OutgoingLane(1);
        lane.Add(Number(0), MessageMode.Reliable, default(LaneTime));
        var failed = lane.Next()!;
        failed.EndSending();
        lane.Add(Number(1), MessageMode.Reliable, default(LaneTime));
        lane.Next()!.EndSending();
        Assert.True(lane.OnFailure(failed.Stamp));

        Assert.Equal(1, lane.Restart(2, refused: 0));
        var call = lane.Add(Number(2), MessageMode.Reliable, default(LaneTime));

        Assert.Equal(3UL, call);
        Assert.Equal(call, lane.Find(call)!.FirstCall);
    }

    [Fact]
    public void Calls_are_found_beside_much_older_ones()
    {
        var ring = new PendingCallBuffer();
        PendingCall[] calls = [.. new ulong[] { 1, 2, 17, 33, 1000, 1001, 1_000_001 }.Select(number => new LaneRequest(peer: null!) { Number = number })];
        foreach (var call in calls)
        {
            ring.Add(call);
        }

        Assert.Equal(calls.Length, ring.Count);
        Assert.False(ring.TryRemove(18, out _));
        foreach (var call in calls)
        {
            Assert.True(ring.TryRemove(call.Number, out var found));
            Assert.Same(call, found);
            Assert.False(ring.TryRemove(call.Number, out _));
        }

        Assert.Equal(0, ring.Count);
    }

    private static LaneHeader Header(OutgoingLane lane, LaneFrame? frame) => new()
    {
        Lane = lane.Id,
        Number = frame?.Number ?? 0,
        Stamp = frame?.Stamp ?? lane.NextStamp(),
        FirstCall = frame?.FirstCall ?? 0,
        IsEstablished = lane.IsEstablished,
    };

    private static LaneMessage Number(int number)
    {
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, number);
        return new LaneMessage(MessageMode.Reliable, Type, MessagePayload.FromBytes(bytes), TimeSpan.FromSeconds(1));
    }

    private static void Read(in LaneHeader header, ReadOnlySpan<byte> messages, List<int> numbers)
    {
        var call = header.FirstCall;
        var reader = new WireReader(messages);
        while (reader.Next())
        {
            Assert.True(Envelope.TryReadShort(reader.Bytes, MessageMode.Reliable, call++, 0, out var envelope));
            if (reader.Field == (int)MessageKind.Envelope)
            {
                numbers.Add(BinaryPrimitives.ReadInt32LittleEndian(envelope.Payload));
            }
        }

        Assert.False(reader.Malformed);
    }
}
