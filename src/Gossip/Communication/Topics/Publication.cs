using Gossip.Messaging;
using Gossip.Wire;

namespace Gossip.Topics;

/// <summary>The node that was chosen for a queue group.</summary>
[WireMessage(IsDescribed = true)]
internal readonly partial record struct GroupRecipient(
    [Field(1, IsRequired = true, MaxBytes = TopicLimits.MaxGroupBytes, AllowsInvalidText = true)] string Group, [Field(2)] NodeId Node);

/// <summary>
/// The body of the message that carries a publication. It lists the node chosen for each queue group (<paramref name="GroupRecipients"/>). Each recipient picks
/// its own groups from that list.
/// </summary>
internal readonly record struct Publication(string Topic, int Type, MessagePayload Payload, bool GroupsOnly, GroupRecipient[] GroupRecipients)
{
    private const int TopicField = 1;
    private const int TypeField = 2;
    private const int CodecField = 3;
    private const int PayloadField = 4;
    private const int GroupsOnlyField = 5;
    private const int GroupRecipientField = 6;
    private const int OriginField = 7;
    private const int OriginGenerationField = 8;
    private const int NumberField = 9;
    private const int ValueTypeField = 21;

    /// <summary>An upper bound for the size of all fields except the topic, the payload and the <see cref="GroupRecipient"/> entries, in bytes.</summary>
    private const int MaxFraming = 96;

    /// <summary>An upper bound for the size of one <see cref="GroupRecipient"/> entry, in bytes.</summary>
    public const int MaxGroupRecipientSize = TopicLimits.MaxGroupBytes + NodeId.Size + 16;

    /// <summary>The original publisher, if a member forwards the publication to a client. The default value if the sender is the publisher.</summary>
    public NodeInstance Origin { get; init; }

    /// <summary>Rises with each publication of the publisher, so that a client recognizes copies from two proxies. 0 if there is none.</summary>
    public ulong Number { get; init; }

    /// <summary>
    /// The number of the value's type, where <see cref="Type"/> does not tell it, or 0. Only guards need it, because the topic selects the handlers.
    /// </summary>
    public int ValueType { get; init; }

    /// <summary>An upper bound for the encoded size, in bytes.</summary>
    public int SizeBound => MaxFraming + TopicLimits.MaxTopicBytes + Payload.Size + (GroupRecipients.Length * MaxGroupRecipientSize);

    public static Publication Of<TOptions>(in OutboundCall<TOptions> call) =>
        new(call.Topic!, call.Type, call.Payload, GroupsOnly: false, []) { ValueType = call.Payload.ReplyType ?? 0 };

    /// <summary>Gets the publication for one queue group at one node.</summary>
    public Publication For(string group, NodeId node) => For([new GroupRecipient(group, node)]);

    /// <inheritdoc cref="For(string, NodeId)"/>
    public Publication For(GroupRecipient[] recipients) => this with { GroupsOnly = true, GroupRecipients = recipients };

    public ReadOnlyMemory<byte> Encode()
    {
        var buffer = new byte[SizeBound];
        return buffer.AsMemory(0, Write(buffer));
    }

    /// <summary>Encodes the publication as the payload of a message.</summary>
    public MessagePayload ToPayload() => MessagePayload.FromBytes((this with { Payload = BundleFormat.Close(Payload) }).Encode());

    /// <summary>Writes the publication into a buffer of at least <see cref="SizeBound"/> bytes, and returns its size.</summary>
    public int Write(Span<byte> destination, Head? head = null)
    {
        var writer = new WireWriter(destination);
        if (head is null)
        {
            WriteHead(ref writer, this);
        }
        else
        {
            writer.Raw(head.Encoded);
        }

        writer.Bytes(PayloadField, Payload.Encoded.Span);
        writer.Flag(GroupsOnlyField, GroupsOnly);
        if (Origin != default)
        {
            writer.Id(OriginField, Origin.Id);
            writer.Number(OriginGenerationField, Origin.Generation);
        }

        foreach (var recipient in GroupRecipients)
        {
            GroupRecipient.Write(ref writer, GroupRecipientField, recipient);
        }

        writer.Number(NumberField, Number);
        return writer.Position;
    }

    /// <summary>
    /// Parses untrusted input. Keeps only the queue groups for which <paramref name="self"/> was chosen. The payload is a slice of
    /// <paramref name="source"/>, not a copy. <paramref name="known"/> is an earlier head, which is taken without another check if the bytes are the same.
    /// </summary>
    public static bool TryRead(ReadOnlyMemory<byte> source, NodeId self, out Publication publication, Head? known = null)
    {
        publication = default;
        var head = known is not null && source.Span.StartsWith(known.Encoded) ? known : null;
        source = source[(head?.Encoded.Length ?? 0)..];
        var topic = head?.Topic ?? "";
        var type = head?.Type ?? 0;
        var codec = (int?)head?.Kind ?? 0;
        var valueType = head?.ValueType ?? 0;
        var groupsOnly = false;
        NodeId origin = default;
        var originGeneration = 0UL;
        var number = 0UL;
        ReadOnlyMemory<byte> payload = default;
        List<GroupRecipient>? recipients = null;
        var reader = new WireReader(source.Span);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case TopicField:
                    reader.Read(ref topic, TopicLimits.MaxTopicBytes);
                    break;
                case TypeField:
                    reader.Read(ref type);
                    break;
                case CodecField:
                    reader.Read(ref codec);
                    break;
                case PayloadField when source.Span.Overlaps(reader.Bytes, out var offset):
                    payload = source.Slice(offset, reader.Bytes.Length);
                    break;
                case GroupsOnlyField:
                    reader.Read(ref groupsOnly);
                    break;
                case OriginField:
                    reader.Read(ref origin);
                    break;
                case OriginGenerationField:
                    reader.Read(ref originGeneration);
                    break;
                case NumberField:
                    reader.Read(ref number);
                    break;
                case ValueTypeField:
                    reader.Read(ref valueType);
                    break;
                case GroupRecipientField when !TryReadGroupRecipient(reader.Bytes, self, recipients ??= []):
                    return false;
            }
        }

        publication = new Publication(topic, type, BundleFormat.Open((PayloadKind)codec, payload), groupsOnly, recipients?.ToArray() ?? [])
        {
            Origin = new NodeInstance(origin, originGeneration),
            Number = number,
            ValueType = valueType,
        };
        return !reader.Malformed && IsValidHead(topic, type, codec, known);
    }

    private static bool IsValidHead(string topic, int type, int codec, Head? known) =>
        type is >= MessageTypeNumber.FirstLibrary and <= MessageTypeNumber.Max
        && codec is > 0 and <= MessageTypeRegistry.MaxCodec
        && (ReferenceEquals(topic, known?.Topic) || TopicSyntax.FindError(topic, isPattern: false, out _) is null);

    private static void WriteHead(ref WireWriter writer, Publication publication)
    {
        writer.Text(TopicField, publication.Topic);
        writer.Number(TypeField, publication.Type);
        writer.Number(CodecField, (int)publication.Payload.Kind);
        writer.Number(ValueTypeField, publication.ValueType);
    }

    private static bool TryReadGroupRecipient(ReadOnlySpan<byte> source, NodeId self, List<GroupRecipient> recipients)
    {
        if (!GroupRecipient.TryRead(source, out var recipient) || recipients.Count == TopicLimits.MaxSubscriptions)
        {
            return false; // malformed, or more groups than a node can subscribe to
        }

        if (recipient.Node == self)
        {
            recipients.Add(recipient);
        }

        return true;
    }

    /// <summary>The first fields of a publication. The next one mostly repeats them, so they are encoded and checked once for a run of publications.</summary>
    internal sealed class Head(in Publication first)
    {
        public string Topic { get; } = first.Topic;

        public int Type { get; } = first.Type;

        public int ValueType { get; } = first.ValueType;

        public PayloadKind Kind { get; } = first.Payload.Kind;

        public byte[] Encoded { get; } = WireEncoding.Encode(first, WriteHead);

        /// <summary>Gets the head of a publication, and keeps it in <paramref name="latest"/>. Threads may share that field.</summary>
        public static Head Of(in Publication publication, ref Head? latest)
        {
            var head = latest;
            if (head is null || !head.Matches(publication))
            {
                head = new Head(publication);
                latest = head;
            }

            return head;
        }

        private bool Matches(in Publication publication) =>
            (Type, ValueType, Kind, Topic) == (publication.Type, publication.ValueType, publication.Payload.Kind, publication.Topic);
    }
}
