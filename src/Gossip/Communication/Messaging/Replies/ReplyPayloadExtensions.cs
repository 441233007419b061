using Gossip.Messaging;

namespace Gossip;

/// <summary>Sets the type and the headers of a reply, in middleware and in handlers that return a <see cref="MessagePayload"/>.</summary>
public static class ReplyPayloadExtensions
{
    /// <summary>Creates a copy of a reply with a <see cref="MessagePayload.ReplyType"/>. The bytes are not copied.</summary>
    /// <param name="reply">The reply.</param>
    /// <param name="type">The message type number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>.</param>
    /// <exception cref="MessageTypeException">The number is out of range.</exception>
    public static MessagePayload WithReplyType(this MessagePayload reply, int type) =>
        reply.AsReply(MessageTypeNumber.CheckedOrNamed(type), reply.ReplyHeaders);

    /// <summary>Creates a copy of a reply with other <see cref="MessagePayload.ReplyHeaders"/>. The bytes are not copied.</summary>
    /// <param name="reply">The reply.</param>
    /// <param name="headers">The headers, which are copied. At most 32, with a total of at most 4096 bytes of UTF-8. Null removes all headers.</param>
    /// <exception cref="MessageTooLargeException">The headers exceed their limits.</exception>
    public static MessagePayload WithReplyHeaders(this MessagePayload reply, IReadOnlyDictionary<string, string>? headers) =>
        reply.AsReply(reply.ReplyType, MessageLimits.CheckedCopy(headers));
}
