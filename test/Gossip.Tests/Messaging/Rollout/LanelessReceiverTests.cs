using System.Collections.Concurrent;
using Gossip.Messaging;
using Gossip.Tests.Node;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Messaging.Rollout;

/// <summary>Single packets without a lane, in orders that the tests choose.</summary>
[Virtual]
public sealed class LanelessReceiverTests
{
    private const int Ordered = MessagingCluster.Type;
    private const int Unordered = Ordered + 1;
    private const int Failing = Ordered + 2;
    private const int ByHeader = Ordered + 3;
    private const int HandlerBytes = 4 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly MessagingCluster _cluster = MessagingCluster.Of(
        2, options: new MessagingOptions { HandlerBytes = HandlerBytes, MaxMessageBytes = HandlerBytes });
    private readonly ConcurrentQueue<ulong> _handled = [];
    private readonly ConcurrentQueue<(ulong Sequence, SendOutcome Outcome, string? Error)> _receipts = [];

    public LanelessReceiverTests()
    {
        Receiver.Messages.Handle(Ordered, NoteAsync, new HandlerOptions { Ordering = MessageOrdering.BySender });
        Receiver.Messages.Handle(ByHeader, NoteAsync, new HandlerOptions { Ordering = MessageOrdering.ByHeader("key") });
        Receiver.Messages.Handle(Unordered, NoteAsync);
        Receiver.Messages.Handle(Failing, (context, _) =>
        {
            _handled.Enqueue(context.Id);
            throw new InvalidOperationException("no stock");
        });
        _cluster.Network.Cut = (from, _, packet) =>
        {
            var reader = new WireReader(packet.AsSpan(PacketHeader.Size));
            if (from == Receiver && reader.Next() && AnswerFields.TryRead(reader.Bytes, out var fields))
            {
                var answer = fields.ToAnswer(MessageKind.Receipt, from.Self, null!, null!); // only a reply has a payload to decode
                _receipts.Enqueue((fields.Address.Sequence, answer.Outcome, answer.Error));
            }

            return from == Receiver;
        };
    }

    private TestNode Receiver => _cluster.Nodes[1];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Message_is_passed_on_as_soon_as_no_earlier_one_is_expected(int seed)
    {
        var random = new Random(seed);
        var oldest = (ulong)random.Next(1, 5000);
        SortedSet<ulong> arrived = [];
        for (var i = 0; i < 1000; i++)
        {
            oldest += (ulong)(random.Next(4) == 0 ? random.Next(3) : 0);
            var sequence = oldest + (ulong)random.Next(random.Next(4) == 0 ? DeliveryWindows.Size : 4);
            arrived.Add(sequence);
            Arrive(sequence, oldest);

            var missing = oldest;
            while (arrived.Contains(missing))
            {
                missing++;
            }

            Assert.Equal(arrived.Count(number => number < missing), Receiver.Messages.Service.Counters.Received.Value);
        }

        await _cluster.RunUntil(() => _handled.Count == Receiver.Messages.Service.Counters.Received.Value);
        Assert.Equal(arrived.Take(_handled.Count), _handled);
    }

    [Fact]
    public async Task Message_for_an_unordered_handler_is_not_held_and_fills_its_gap()
    {
        Arrive(3, oldest: 1, Unordered);
        Arrive(2, oldest: 1);
        await AnsweredAsync(1);
        Assert.Equal([3UL], _handled);

        Arrive(1, oldest: 1, Unordered);
        await AnsweredAsync(3);
        Assert.Equal([1UL, 2, 3], _handled.Order().ToArray());
    }

    [Fact]
    public async Task Abandoned_message_is_refused_after_a_later_one_was_handled()
    {
        Arrive(2, oldest: 2);
        Arrive(1, oldest: 1);
        await AnsweredAsync(2);

        Assert.Equal([2UL], _handled);
        Assert.Contains(_receipts, static receipt => receipt is (1, SendOutcome.Refused, _));
    }

    [Fact]
    public async Task Duplicate_gets_the_same_answer_until_it_leaves_the_window()
    {
        Arrive(1, oldest: 1, Failing);
        await AnsweredAsync(1);
        Arrive(1, oldest: 1, Failing);
        Arrive(1 + DeliveryWindows.Size, oldest: 2); // is held
        Arrive(1 + DeliveryWindows.Size, oldest: 2); // has no outcome yet
        Arrive(1, oldest: 1, Failing);

        Assert.Equal([(1UL, SendOutcome.Failed, "no stock"), (1UL, SendOutcome.Failed, "no stock"), (1UL, SendOutcome.Refused, Refusal.TooOld)], _receipts);
        Assert.Equal([1UL], _handled);
    }

    [Fact]
    public void Held_messages_are_limited_by_HandlerBytes_and_expire()
    {
        const int Size = HandlerBytes / 3 * 2;
        Arrive(2, oldest: 1, size: Size);
        Arrive(3, oldest: 1, size: Size);
        _cluster.Clock.Advance(Timeout);
        Arrive(4, oldest: 1, size: Size); // has room again

        Assert.Equal([(3UL, SendOutcome.Refused, Refusal.TargetBufferFull), (2UL, SendOutcome.Refused, Refusal.Expired)], _receipts);
        Assert.Equal(0, Receiver.Messages.Service.Counters.Received.Value);
    }

    [Fact]
    public void Held_messages_and_queued_ones_share_HandlerBytes()
    {
        const int Size = HandlerBytes / 3 * 2;
        Arrive(2, oldest: 1, size: Size);
        Arrive(3, oldest: 1, Unordered, Size);

        Assert.Equal([(3UL, SendOutcome.Refused, Refusal.TargetBufferFull)], _receipts);
    }

    [Fact]
    public async Task Message_without_the_header_that_orders_its_handler_is_not_held()
    {
        Arrive(2, oldest: 1, ByHeader);
        await AnsweredAsync(1);

        Assert.Equal([(2UL, SendOutcome.Handled, null)], _receipts);
    }

    [Fact]
    public void Held_message_is_refused_when_its_sender_is_forgotten()
    {
        Arrive(2, oldest: 1);
        var body = Envelope.EncodeBody(MessageMode.Reliable, Ordered, MessagePayload.Empty, DateTimeOffset.UnixEpoch, headers: null, Timeout);
        var packet = new byte[DeliveryWindows.Size];
        for (var i = 1; i <= DeliveryWindows.DefaultCapacity; i++)
        {
            var header = Receiver.Header() with { Sender = new NodeInstance(new NodeId(UInt128.MaxValue), (ulong)i) };
            var size = DataPacket.WriteEnvelope(packet, header, new DeliveryAddress(Receiver.Self, 2, 1), body.Span);
            Receiver.Messages.Service.OnPacket(header, packet.AsSpan(0, size), new KeptConnection(i));
            if (i == DeliveryWindows.DefaultCapacity - 1)
            {
                Assert.Empty(_receipts);
            }
        }

        Assert.Equal([(2UL, SendOutcome.Refused, Refusal.Overloaded)], _receipts);
    }

    [Fact]
    public async Task Held_message_is_refused_when_the_node_stops()
    {
        Arrive(2, oldest: 1);
        await Receiver.Messages.Service.DrainAsync(TestContext.Current.CancellationToken);

        Assert.Equal([(2UL, SendOutcome.Refused, Refusal.Stopping)], _receipts);
    }

    [Fact]
    public async Task Messages_with_extreme_sequence_numbers_are_handled_in_order()
    {
        Arrive(2, oldest: 1);
        Arrive(ulong.MaxValue, oldest: 1);
        Arrive(ulong.MaxValue, oldest: ulong.MaxValue);
        await AnsweredAsync(2);

        Assert.Equal([2UL, ulong.MaxValue], _handled.ToArray());
    }

    private ValueTask NoteAsync(MessageContext context, CancellationToken cancellationToken)
    {
        _handled.Enqueue(context.Id);
        return default;
    }

    private Task AnsweredAsync(int count) => _cluster.RunUntil(() => _receipts.Count >= count);

    private void Arrive(ulong sequence, ulong oldest, int type = Ordered, int size = 1)
    {
        var sender = _cluster.Nodes[0];
        var body = Envelope.EncodeBody(MessageMode.Reliable, type, MessagePayload.FromBytes(new byte[size]), DateTimeOffset.UnixEpoch, headers: null, Timeout);
        Assert.True(
            new EnvelopeTransmitter(sender).TrySendFrame(Receiver.LocalEndpoint, new DeliveryAddress(Receiver.Self, sequence, sequence - oldest), body.Span));
        Assert.True(_cluster.Network.Step());
    }
}
