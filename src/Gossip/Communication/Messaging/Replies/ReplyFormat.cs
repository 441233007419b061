using MessagePack;

namespace Gossip.Messaging;

/// <summary>Writes replies with the number of their type, and refuses to read a reply that is neither of the expected type nor derived from it.</summary>
/// <param name="types">The registry. The constructor throws a <see cref="MessageTypeException"/> if it cannot write the type.</param>
internal readonly struct ReplyFormat<T>(MessageTypeRegistry types)
{
    // Text, bytes and JSON elements need no number, because the kind of the payload identifies them.
    private readonly int? _number =
        typeof(T) == typeof(MessageReply) || MessagePayload.IsBuiltInType<T>() ? types.NumberOrNull<T>() : types.NumberOf<T>();

    public Func<MessagePayload, T> Decoder
    {
        get
        {
            var format = this;
            return reply => format.Decode(reply);
        }
    }

    /// <summary>Lets a node with Orleans get a reply in Orleans' form, although its request is a number, a text or has a codec.</summary>
    public RequestOptions? Announce(in MessagePayload request, RequestOptions? options)
    {
        var mayNeedOrleans = typeof(T) == typeof(MessageReply) ? types.Orleans is not null : types.IsSentByOrleans<T>();
        return mayNeedOrleans && !ReplyFormatSelector.HasOrleansForm(request) ? ReplyFormatSelector.AskForOrleans(options) : options;
    }

    public MessagePayload Encode(T value, MessageContext request) => Encode(value, types.Orleans is null ? ValuePurpose.Sent : ReplyFormatSelector.Of(request));

    /// <summary>Null has no type, and is MessagePack's nil with every codec.</summary>
    public MessagePayload Encode(T value, ValuePurpose use)
    {
        if (value is null)
        {
            return MessagePayload.FromValue(null).AsReply(MessageTypeNumber.Unregistered, headers: null);
        }

        if (value is MessageReply reply)
        {
            return reply.Encode(types, use);
        }

        var encoded = _number is null ? types.EncodeValue(value, use) : types.Encode(value, use);
        return encoded.Payload.AsReply(_number ?? MessageTypeNumber.Unregistered, headers: null);
    }

    /// <summary>Whether a reply is known to be a <typeparamref name="T"/>.</summary>
    public bool Matches(in MessagePayload reply) => MessagePayload.BuiltInKind<T>() is { } kind ? reply.Kind == kind : reply.ReplyType == _number;

    public T Decode(in MessagePayload reply)
    {
        if (typeof(T) == typeof(MessageReply))
        {
            return (T)(object)MessageReply.Of(reply, types);
        }

        if (reply is { Kind: PayloadKind.MessagePack, ReplyType: MessageTypeNumber.Unregistered, Encoded.Span: [MessagePackCode.Nil] })
        {
            return Null();
        }

        if (reply.ReplyType is not { } actual || Matches(reply) || NamesBase(reply))
        {
            return types.Decode<T>(reply);
        }

        if (FindRegisteredDerived(actual) is { } derived)
        {
            return (T)derived.DecodeObject(reply, ValuePurpose.Sent)!;
        }

        throw new PayloadException(
            $"The reply is {types.Find(actual)?.ToString() ?? "of a type that this node has not registered"} (message type {actual}), but {typeof(T)}"
            + $"{(_number is null ? "" : $" (message type {_number})")} was expected. Give each type the same name or number on all nodes. "
            + $"If the handler answers with several types, request a {nameof(MessageReply)}.");
    }

    private static bool NamesBase(in MessagePayload reply) => reply.Bundle?.IsOf(MessageTypeNames.NumberOf<T>()) == true;

    /// <summary>A value names no bases if its type has a codec of its own.</summary>
    private TypeFormat? FindRegisteredDerived(int number) =>
        types.Find(number) is { } type && type.IsAssignableTo(typeof(T)) ? types.FindByName(MessageTypeNames.NumberOf(type)) : null;

    private static T Null() =>
        default(T) is null ? default! : throw new PayloadException($"The handler answered null, but {typeof(T)} was expected. Request a nullable type.");
}
