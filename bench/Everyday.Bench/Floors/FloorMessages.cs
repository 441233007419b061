using Everyday.Bench.Sides;
using Gossip;
using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Topics;
using Gossip.Wire;

namespace Everyday.Bench.Floors;

/// <summary>
/// Publications. <paramref name="node"/> has no peers, and lends its queue of handlers and its metrics. With a <paramref name="record"/>, framing includes
/// its codec.
/// </summary>
internal sealed class FloorMessages(SystemName step, GossipNode node, string topic, byte[] body, Order? record, Func<bool> count) : IFloorWork
{
    private const int Type = MessageTypeNumber.FirstUser;

    private readonly MessagingService _service = node.Messages.Service;
    private readonly TopicConsumer _handler = new(topic, (_, _) => count() ? default : throw new OverflowException(), TopicConsumer.InOrder);
    private readonly byte[] _encoded = new byte[FloorLink.MaxContent];
    private Publication.Head? _head;
    private ulong _number;

    public CallMeasurement Measure() => _service.Instruments.Find(MessageOperation.Publish, Type, topic)?.Begin(body.Length, roughStart: Instant.Zero) ?? default;

    public int Write(Span<byte> frame, int calls)
    {
        var size = 0;
        for (var i = 0; i < calls; i++)
        {
            size += step < SystemName.Framing ? WriteBare(frame[size..]) : WriteFramed(frame[size..]);
        }

        return size;
    }

    public void OnSent(ReadOnlySpan<byte> frame)
    {
        // The publisher has no subscription.
    }

    public ValueTask<int> HandleAsync(ReadOnlySpan<byte> frame)
    {
        if (step < SystemName.Framing)
        {
            return new(Enumerable.Range(0, frame.Length / body.Length).Count(_ => count()));
        }

        var head = _head ?? Publication.Head.Of(CreatePublication(), ref _head);
        var receipts = new Receipts();
        var arrival = new Arrival(MessageMode.Reliable, MessageLimits.DefaultTimeout, _service.Time.GetInstant(), receipts);
        using var postponed = new DeferredSchedulingScope(runsHere: true);
        using var batch = MessageBatch.Begin(_service.Queue, this);
        var calls = 0;
        for (var reader = new WireReader(frame); reader.Next(); calls++)
        {
            if (!Envelope.TryReadShort(reader.Bytes, MessageMode.Reliable, ++_number, created: 0, out var envelope)
                || !Publication.TryRead(envelope.Payload.ToArray(), self: default, out var publication, head)
                || (record is not null && _service.Types.Decode<Order>(publication.Payload).Id != record.Id))
            {
                throw new InvalidDataException("A publication is malformed.");
            }

            if (step < SystemName.Dispatch)
            {
                count();
            }
            else
            {
                batch.Add(_handler, ContextOf(publication), arrival);
            }
        }

        return step < SystemName.Dispatch ? new(calls) : receipts.WaitAsync(calls);
    }

    private int WriteBare(Span<byte> destination)
    {
        body.CopyTo(destination);
        return body.Length;
    }

    private int WriteFramed(Span<byte> destination)
    {
        var publication = CreatePublication();
        var payload = MessagePayload.FromBytes(_encoded.AsMemory(0, publication.Write(_encoded, Publication.Head.Of(publication, ref _head))));
        return new LaneMessage(MessageMode.Reliable, TopicMessage.Publication, payload, MessageLimits.DefaultTimeout).Write(destination, created: 0);
    }

    private Publication CreatePublication() =>
        new(topic, Type, record is null ? MessagePayload.FromBytes(body) : _service.Types.EncodeValue(record).Payload, GroupsOnly: false, []) { Number = ++_number };

    private MessageContext ContextOf(in Publication publication) => new(_service.Types)
    {
        Sender = default,
        Type = publication.Type,
        Verb = MessageVerb.Message,
        Id = _number,
        Created = default,
        Delivery = Delivery.Reliable,
        Headers = MessageLimits.EmptyHeaders,
        Payload = publication.Payload,
        Topic = publication.Topic,
    };

    /// <summary>Waits until the messages of one frame are handled.</summary>
    private sealed class Receipts : AnswerPath
    {
        private readonly TaskCompletionSource<int> _all = new();
        private int _calls;
        private int _open;

        public ValueTask<int> WaitAsync(int calls) => Interlocked.Add(ref _open, _calls = calls) == 0 ? new(calls) : new(_all.Task);

        public override void AddHandled(ulong sequence)
        {
            if (Interlocked.Decrement(ref _open) == 0)
            {
                _all.SetResult(_calls);
            }
        }

        public override void Add(MessageMode mode, ulong sequence, in Answer answer) => _all.TrySetException(new InvalidOperationException(answer.Error));
    }
}
