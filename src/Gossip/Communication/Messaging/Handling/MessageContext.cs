using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Messaging;
using Gossip.Primitives;

namespace Gossip;

/// <summary>A received message or request. It remains valid after the handler ends, because its memory is not reused.</summary>
public sealed class MessageContext
{
    private const int HeaderOverhead = 128;

    private readonly MessageTypeRegistry _types;
    private readonly int _payloadBytes;
    private readonly int _contextBytes;
    private readonly int _headerBytes;

    /// <summary>
    /// Creates a context for tests that call a handler directly. The context describes a reliable message with no content and no headers. Set the properties
    /// that the handler reads, such as <c>Payload = MessagePayload.From(order)</c>.
    /// </summary>
    [SetsRequiredMembers]
    public MessageContext()
        : this(new MessageTypeRegistry())
    {
        Type = MessageTypeNumber.FirstUser;
        Delivery = Delivery.Reliable;
        Headers = new Dictionary<string, string>(StringComparer.Ordinal);
        Payload = MessagePayload.Empty;
    }

    internal MessageContext(MessageTypeRegistry types) => _types = types;

    /// <summary>The id and generation of the node that sent the message.</summary>
    public required NodeInstance Sender { get; init; }

    /// <summary>The number of the handler's message type: the registered one, or <see cref="MessageTypeNumber.FromName"/> of the type's name.</summary>
    public required int Type { get; init; }

    /// <summary>The kind of the message: a one-way message, a request or a stream.</summary>
    public required MessageVerb Verb { get; init; }

    /// <summary>
    /// The sequence number that the sender assigned. The numbers rise, with gaps. They are not unique, because a sender numbers reliable messages, datagrams
    /// and broadcasts separately.
    /// </summary>
    public required ulong Id { get; init; }

    /// <summary>The time in UTC at which the sender created the message, by the sender's clock.</summary>
    public required DateTimeOffset Created { get; init; }

    /// <summary>The topic of a publication or request (see <see cref="GossipTopics"/>). Null for a message to a <see cref="Target"/>.</summary>
    public string? Topic { get; init; }

    /// <summary>The delivery guarantee. Requests are always <see cref="Gossip.Delivery.Reliable"/>.</summary>
    public required Delivery Delivery { get; init; }

    /// <summary>The headers that the sender attached. Keys are case-sensitive.</summary>
    public required IReadOnlyDictionary<string, string> Headers
    {
        get;
        init
        {
            field = value;
            _contextBytes = ContextHeader.SizeIn(value) * sizeof(char);
            _headerBytes = value switch
            {
                null or { Count: 0 } => 0,
                { Count: 1 } when _contextBytes > 0 => HeaderOverhead + _contextBytes,
                _ => value.Sum(BytesOf),
            };
        }
    }

    /// <summary>The content.</summary>
    public required MessagePayload Payload
    {
        get;
        init
        {
            field = value;
            _payloadBytes = value.Bundle is { } bundle ? Math.Max(bundle.Size, bundle.ReceivedBytes) : value.Size;
        }
    }

    /// <summary>What the node's <see cref="IMessageHost"/> keeps with the message for its own methods.</summary>
    [JsonIgnore]
    internal object? HostData { get; set; }

    /// <summary>Who within the sending node has sent the message, in the terms of the <see cref="IMessageHost"/>. Null if it has not said.</summary>
    [JsonIgnore]
    internal object? HostSender { get; set; }

    /// <summary>The number that the publisher gave a publication, or 0.</summary>
    internal ulong PublicationNumber { get; init; }

    /// <inheritdoc cref="Topics.Publication.ValueType"/>
    internal int ValueType { get; init; }

    /// <inheritdoc cref="SendOptions.Election"/>
    internal string? Election { get; init; }

    /// <summary>Set if <see cref="Sender"/> has only forwarded the message to this client.</summary>
    internal ForwardedOrigin? Forwarded { get; init; }

    /// <summary>The node that authorization rules check. For a forwarded message, it is the original sender.</summary>
    internal NodeInstance Origin => Forwarded?.Node ?? Sender;

    /// <inheritdoc cref="MessageTypeNumber.IsForApplication"/>
    internal bool IsForApplication => MessageTypeNumber.IsForApplication(Type, Topic);

    /// <summary>Whether this node only passes the message on to a client, so that its guards do not apply.</summary>
    internal bool IsPassingThrough { get; private set; }

    /// <summary>Set by a guard that could not tell from the message whether its value has the guarded type.</summary>
    internal TypeGuards? Guards { get; set; }

    /// <summary>Set only for a publication that may wait for room.</summary>
    internal CapacityWait Wait { get; init; }

    /// <summary>The memory that the message holds in a queue: all forms of its content, and the caller's context.</summary>
    /// <remarks>The context counts only up to the size of one frame's payload, because a queue may have just the room for the largest payload.</remarks>
    internal int HeldBytes => Math.Max(_payloadBytes, Math.Min(_payloadBytes + _contextBytes, MessageLimits.MaxPayloadSize));

    /// <summary>About the memory that the content and all headers hold.</summary>
    internal int BytesWithHeaders => _payloadBytes + _headerBytes;

    /// <summary>The size of the encoded content in bytes.</summary>
    public int Size => Payload.Size;

    /// <inheritdoc cref="MessagePayload.ReadBytes"/>
    public ReadOnlyMemory<byte> ReadBytes() => Payload.ReadBytes();

    /// <inheritdoc cref="MessagePayload.ReadText"/>
    public string ReadText() => Payload.ReadText();

    /// <inheritdoc cref="MessagePayload.ReadValue"/>
    public object? ReadValue() => Payload.ReadValue();

    /// <inheritdoc cref="MessagePayload.ReadJson()"/>
    public JsonElement ReadJson() => Payload.ReadJson();

    /// <summary>Reads the content as text, a number, bytes, or a type of your own. The type needs no registration, except with trimming.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <returns>The value, never null.</returns>
    /// <exception cref="PayloadException">The content cannot be read as <typeparamref name="T"/>.</exception>
    /// <exception cref="UnauthorizedAccessException">The message did not name the value's type, and a rule of <c>Authorize</c> refuses that type.</exception>
    public T Read<T>()
    {
        var value = UnreadableMessage.Decode<T>(_types, Payload);
        Guards?.CheckValue(this, value);
        return value;
    }

    /// <summary>Names the topic, or else the type, for the log.</summary>
    internal string DescribeSubject() => Topic is null ? MessageTypeNames.Describe(Type) : $"topic '{UntrustedText.Clean(Topic)}'";

    internal MessageContext WithoutGuards()
    {
        var copy = (MessageContext)MemberwiseClone();
        copy.Guards = null;
        return copy;
    }

    /// <summary>Gets a copy, because this node's own subscriptions share the original.</summary>
    internal MessageContext ForPassingThrough()
    {
        var copy = WithoutGuards();
        copy.IsPassingThrough = true;
        return copy;
    }

    /// <summary>Gets the message for the handler of a related type. Middleware that guards a type must see the type whose handler runs.</summary>
    internal MessageContext As(int type) => type == Type ? this : new(_types)
    {
        Sender = Sender,
        Forwarded = Forwarded,
        Election = Election,
        Type = type,
        Verb = Verb,
        Id = Id,
        Created = Created,
        Delivery = Delivery,
        Headers = Headers,
        Payload = Payload,
    };

    private static int BytesOf(KeyValuePair<string, string> header) => HeaderOverhead + (sizeof(char) * (header.Key.Length + header.Value.AsSpan().Length));
}
