using System.Text;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// The wire format of an answer: either a receipt, which reports the outcome of a reliable message, or the reply to a request. Both have an address, an
/// outcome and an error text. A reply can also have a payload with its type and headers, or the type of an exception.
/// </summary>
[WireMessage(IsDescribed = true, Order = [1, 3, 12, 4, 5, 6, 7, 8, 10, 11, 14, 16, 15, 17])]
internal ref partial struct AnswerFields
{
    /// <summary>The largest number of messages that one receipt covers.</summary>
    public const int MaxCount = 1024;

    private const int MaxFixedSize = 60; // in bytes: the numeric fields after the address, plus the payload's field key and length

    [Inline]
    public DeliveryAddress Address { get; private init; }

    /// <summary>The number of consecutive messages that a receipt covers. <see cref="Address"/> holds the sequence number of the first message.</summary>
    public readonly int Count => Math.Max(1, Several);

    [Field(4)]
    private SendOutcome Outcome { get; init; }

    [Field(5, IsOptional = true, SkipsOtherTypes = true, Max = MessageLimits.MaxErrorBytes)]
    private ReadOnlySpan<byte> Error { get; init; }

    [Field(6)]
    private int Codec { get; set; }

    [Field(7)]
    private int Compression { get; set; }

    [Field(8, When = nameof(HasPayload), SkipsOtherTypes = true, Max = MessageLimits.MaxPayloadSize)]
    private ReadOnlySpan<byte> Payload { get; set; }

    [Field(9, IsOptional = true, SkipsOtherTypes = true, Max = MessageLimits.MaxErrorTypeBytes)]
    private ReadOnlySpan<byte> ErrorType { get; init; }

    [Field(10)]
    private ulong PartsId { get; set; }

    [Field(11)]
    private int PartsCount { get; set; }

    [Field(13)]
    private int Several { get; init; }

    [Field(14)]
    private int Number { get; set; }

    [Field(15)]
    private MessageHeaders Headers { get; set; }

    [Field(16)]
    private int Name { get; set; }

    /// <summary>The <see cref="FailureReason"/> of <see cref="Error"/>.</summary>
    [Field(17)]
    public int Reason { get; private init; }

    private readonly bool HasPayload => Codec != 0;

    // A target can report only Handled, NoHandler, Failed or Refused. The sender itself determines Sent, TimedOut, Unreachable and Left.
    private readonly bool IsWellFormed() =>
        Outcome is >= SendOutcome.Handled and <= SendOutcome.Refused && Several <= MaxCount && Number <= MessageTypeNumber.Max;

    /// <summary>Copies the fields out of the packet. The earlier parts of a large reply are in <paramref name="store"/>.</summary>
    public readonly Answer ToAnswer(MessageKind kind, NodeInstance from, PartStore store, PayloadFormats formats)
    {
        if (kind == MessageKind.Reply && Outcome == SendOutcome.Handled)
        {
            var parts = new PartList(PartsId, PartsCount);
            if (formats.FindRefusal(Codec, Compression) is { } unknown)
            {
                store.Drop(from, parts);
                return Answer.Refused(unknown);
            }

            byte[]? reassembled = null;
            if (!parts.IsEmpty && !store.TryReassemble(from, parts, Payload, out reassembled))
            {
                return Answer.ReplyLost("some parts of its large reply are missing");
            }

            return formats.TryDecode(Codec, Compression, Payload, reassembled, out var reply, out var refusal)
                ? new Answer(SendOutcome.Handled, Reply: reply.AsReply(Name >= MessageTypeNames.First ? Name : Number, Headers.Read()))
                : Answer.Refused(refusal);
        }

        return Outcome == SendOutcome.NoHandler ? Answer.NoHandler(Text(Error)) : new Answer(Outcome, Text(Error), Text(ErrorType));
    }

    public static int SizeBound(in Answer answer) =>
        DataPacket.MaxFraming + DeliveryAddress.MaxSize + MaxFixedSize + answer.Reply.Size + MessageHeaders.SizeBound(answer.Reply.ReplyHeadersOrNull)
        + (answer is { Error: null, ErrorType: null } ? 0 : MessageLimits.MaxErrorBytes + MessageLimits.MaxErrorTypeBytes);

    public static AnswerFields Of(MessageKind kind, scoped in DeliveryAddress address, scoped in Answer answer, int count)
    {
        var fields = new AnswerFields
        {
            Address = address,
            Outcome = answer.Outcome,
            Error = answer.Error is { } error ? Encoding.UTF8.GetBytes(error) : default,
            ErrorType = kind == MessageKind.Reply && answer.ErrorType is { } type ? Encoding.UTF8.GetBytes(type) : default,
            Reason = (int)answer.Reason,
            Several = count == 1 ? 0 : count,
        };
        if (kind == MessageKind.Reply && answer is { Outcome: SendOutcome.Handled, Reply: var reply })
        {
            fields.Codec = (int)reply.Kind;
            fields.Compression = reply.CompressorId;
            (fields.PartsId, fields.PartsCount) = answer.Parts;
            (fields.Number, fields.Name) = MessageTypeNames.Split(reply.ReplyType ?? 0);
            fields.Payload = reply.Encoded.Span;
            fields.Headers = new(reply.ReplyHeadersOrNull);
        }

        return fields;
    }

    private static string? Text(ReadOnlySpan<byte> utf8) => utf8.IsEmpty ? null : UntrustedText.Clean(Encoding.UTF8.GetString(utf8));
}
