using System.Diagnostics.CodeAnalysis;
using Gossip.Messaging;

namespace Gossip;

/// <summary>
/// A reply of any type, with its headers. Use it as <c>TReply</c> in a handler that answers with one of several types or sets headers, and in a request
/// that needs to know them. The two sides choose independently: a plain <c>TReply</c> works with a <see cref="MessageReply"/> on the other side.
/// </summary>
/// <example>
/// <code>
/// var reply = await node.Messages.RequestAsync&lt;Order, MessageReply&gt;(shop, order);
/// Console.WriteLine(reply.TryRead(out SoldOut? soldOut) ? soldOut.Until : reply.Read&lt;Receipt&gt;().Total);
/// </code>
/// </example>
public abstract class MessageReply
{
    private MessageReply(IReadOnlyDictionary<string, string> headers) => Headers = headers;

    /// <summary>The headers that the handler set. Keys are case-sensitive. Empty if there are none.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; }

    /// <summary>Creates a reply for a handler to return.</summary>
    /// <typeparam name="T">The type that the requester sees.</typeparam>
    /// <param name="value">The content. It is encoded after the handler returns.</param>
    /// <param name="headers">Headers for the requester, which are copied. At most 32, with a total of at most 4096 bytes of UTF-8.</param>
    /// <exception cref="MessageTooLargeException">The headers exceed their limits.</exception>
    public static MessageReply From<T>(T value, IReadOnlyDictionary<string, string>? headers = null) =>
        new Created<T>(value ?? throw new ArgumentNullException(nameof(value)), MessageLimits.CheckedCopy(headers));

    /// <summary>Reads the reply as the type that is expected.</summary>
    /// <remarks>A reply without a type (see <see cref="MessagePayload.ReplyType"/>) is read as <typeparamref name="T"/> without a check.</remarks>
    /// <typeparam name="T">The type.</typeparam>
    /// <exception cref="PayloadException">The reply has another type, or its content cannot be read. The message names both types.</exception>
    /// <exception cref="MessageTypeException">The type cannot be serialized.</exception>
    public abstract T Read<T>();

    /// <summary>Reads the reply if it has a certain type.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <param name="value">The content, if the result is true.</param>
    /// <returns>
    /// Whether the reply has that type. An object that arrived without a type (see <see cref="MessagePayload.ReplyType"/>) matches no registered type. Only
    /// <see cref="Read{T}"/> reads it.
    /// </returns>
    /// <exception cref="PayloadException">The reply has that type, but its content cannot be read.</exception>
    /// <exception cref="MessageTypeException">The type cannot be serialized.</exception>
    public bool TryRead<T>([MaybeNullWhen(false)] out T value)
    {
        var isOfType = Is<T>();
        value = isOfType ? Read<T>() : default;
        return isOfType;
    }

    internal static MessageReply Of(in MessagePayload payload, MessageTypeRegistry types) => new Received(payload, types);

    internal abstract MessagePayload Encode(MessageTypeRegistry types, ValuePurpose use);

    private protected abstract bool Is<T>();

    /// <summary>A handler's reply. It can be read too, in a test that calls the handler or mocks the request.</summary>
    private sealed class Created<TValue>(TValue content, IReadOnlyDictionary<string, string> headers) : MessageReply(headers)
    {
        public override T Read<T>() => Is<T>() && content is T value
            ? value
            : throw new PayloadException($"The reply is {typeof(TValue)}, but {typeof(T)} was expected.");

        internal override MessagePayload Encode(MessageTypeRegistry types, ValuePurpose use)
        {
            var payload = new ReplyFormat<TValue>(types).Encode(content, use);
            return payload.AsReply(payload.ReplyType, Headers);
        }

        private protected override bool Is<T>() => typeof(T) == typeof(TValue);
    }

    private sealed class Received(MessagePayload payload, MessageTypeRegistry receiverTypes) : MessageReply(payload.ReplyHeaders)
    {
        public override T Read<T>() => new ReplyFormat<T>(receiverTypes).Decode(payload);

        internal override MessagePayload Encode(MessageTypeRegistry types, ValuePurpose use) => payload;

        private protected override bool Is<T>() => new ReplyFormat<T>(receiverTypes).Matches(payload);
    }
}
