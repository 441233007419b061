using System.Text;
using Gossip.Messaging;
using Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Topics;

/// <summary>The wire format of an <see cref="InterestPage"/>. Nodes without pages know only its version and its entries.</summary>
internal static class InterestFormat
{
    /// <summary>The wire overhead of an entry in bytes: the field key and length of the entry itself, of its pattern and of its queue group.</summary>
    private const int EntryOverhead = 12;

    /// <summary>The maximum payload size in bytes. It leaves room for the other fields, and for those that later releases may add.</summary>
    private const int MaxSize = TopicLimits.MaxPageBytes + 1024;

    /// <summary>An upper bound for the encoded size of an interest, in bytes.</summary>
    public static int SizeOf(in Interest interest) =>
        EntryOverhead + Encoding.UTF8.GetByteCount(interest.Pattern) + Encoding.UTF8.GetByteCount(interest.Group ?? "");

    public static MessagePayload Encode(InterestPage page) => MessagePayload.FromBytes(WireEncoding.Encode(page, InterestPage.Write));

    /// <summary>Encodes a page without entries, which confirms a version or asks for the next page.</summary>
    public static MessagePayload Encode(ulong version, InterestPosition position) => Encode(new InterestPage(version, []) { Position = position });

    /// <summary>Parses untrusted input. Returns null if it is malformed or exceeds a limit.</summary>
    public static InterestPage? Read(ReadOnlySpan<byte> source) => source.Length <= MaxSize && InterestPage.TryRead(source, out var page) ? page : null;

    /// <summary>Parses the reply to a request. Returns null if the request failed or the reply is malformed.</summary>
    public static InterestPage? Read(in Answer answer) => answer.Outcome == SendOutcome.Handled ? Read(answer.Reply.Encoded.Span) : null;

    /// <summary>Parses a request, and refuses it if it is malformed.</summary>
    public static InterestPage ReadOrRefuse(MessageContext request, ILogger logger)
    {
        if (Read(request.Payload.Encoded.Span) is { } page)
        {
            return page;
        }

        logger.MalformedInterests(request.Sender);
        throw new AnswerException(Answer.Refused("malformed interests"));
    }
}
