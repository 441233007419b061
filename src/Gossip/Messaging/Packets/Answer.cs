using System.Globalization;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>The outcome of a message at its target, with the reason for a failure or the reply to a request.</summary>
internal readonly record struct Answer(
    SendOutcome Outcome, string? Error = null, string? ErrorType = null, MessagePayload Reply = default, PartList Parts = default)
{
    private const string NoHandlerPrefix = "no handler for message type ";

    public static Answer MemberLeft => new(SendOutcome.Left, "the member left, died or restarted");

    /// <summary>The outcome of a call that was still pending when this node stopped.</summary>
    public static Answer Stopped => new(SendOutcome.TimedOut, Refusal.Stopping);

    public static Answer NoneWithin(TimeSpan timeout) => new(SendOutcome.TimedOut, $"no answer within {timeout}");

    public static Answer NoSlotWithin(TimeSpan timeout) => new(SendOutcome.TimedOut, $"{Refusal.TooManyPending}; timed out after {timeout}");

    public static Answer NoConnectionWithin(TimeSpan timeout) => new(SendOutcome.Unreachable, $"no connection within {timeout}");

    public static Answer NoConnectionIn(int attempts) => new(SendOutcome.Unreachable, $"no connection in {attempts} attempts");

    public static Answer NoHandler(int type) => new(SendOutcome.NoHandler, NoHandlerPrefix + (type == MessageTypeNames.Placeholder
        ? "names before version 0.4: upgrade that node, or register the type with a number"
        : MessageLimits.Truncate(MessageTypeNames.Describe(type), MessageLimits.MaxErrorTypeBytes)));

    /// <summary>Puts the name of a type into another node's answer. A node without a handler rarely knows more than the name's number.</summary>
    public static Answer NoHandler(string? error) => error?.StartsWith(NoHandlerPrefix, StringComparison.Ordinal) == true
        && int.TryParse(error.AsSpan(NoHandlerPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var type)
        ? NoHandler(type)
        : new(SendOutcome.NoHandler, error);

    public static Answer Refused(string reason) => new(SendOutcome.Refused, reason);

    public static Answer Failed(Exception error, string? handler = null) => new(
        SendOutcome.Failed,
        MessageLimits.Truncate(UntrustedText.Clean(handler is null ? error.Message : $"{handler}: {error.Message}"), MessageLimits.MaxErrorBytes),
        MessageLimits.Truncate(error.GetType().FullName ?? error.GetType().Name, MessageLimits.MaxErrorTypeBytes));

    /// <summary>Gets the result of a send that had only this target.</summary>
    public SendResult ToResult(NodeInstance target) => new([new TargetResult(target, Outcome, Error)]);

    /// <summary>Gets the exception for a request that was not handled.</summary>
    public RequestException ToException(NodeInstance target, int type, TimeSpan timeout) => Outcome switch
    {
        SendOutcome.NoHandler => new NoHandlerException(target, type),
        SendOutcome.Failed => new RemoteHandlerException(target, ErrorType ?? nameof(Exception), Error ?? ""),
        SendOutcome.Refused when Refusal.IsUnknownEncoding(Error) => new UnknownEncodingException(target, Error!),
        SendOutcome.Refused => new RequestRefusedException(target, Error),
        SendOutcome.TimedOut => new RequestTimeoutException(target, timeout),
        _ => new MemberUnreachableException(target, Error),
    };
}

/// <summary>
/// The reasons for refusing a message. Most are created by the target, and sent back to the sender. The sender itself creates <see cref="QueueFull"/>,
/// <see cref="Dropped"/> and <see cref="TooManyPending"/>, and the reasons for a reply that it cannot read.
/// </summary>
internal static class Refusal
{
    /// <summary>The target has restarted: the message was addressed to a different generation. Senders compare this text, so it must not change.</summary>
    public const string WrongGeneration = "generation";

    /// <summary>The target has no queue space. A sender retries a refused part of a large message only on exactly this text, so it must not change.</summary>
    public const string Overloaded = "overloaded";

    public const string TargetQueueFull = $"{Overloaded}: the target's handler queue is full (MessagingOptions.HandlerQueue)";
    public const string TargetBufferFull = $"{Overloaded}: the target's buffer for received messages is full (MessagingOptions.HandlerBytes)";
    public const string Stopping = "stopping";

    // Senders recognize the next two reasons by their prefix (see IsUnknownEncoding), so these texts must not change.
    public const string UnknownCodecPrefix = "unknown codec";
    public const string UnknownCompressionPrefix = "unknown compression";

    public const string Malformed = "the compressed payload is malformed";
    public const string DecompressedTooLargePrefix = "the decompressed payload would have"; // the size and the limit are appended
    public const string Expired = "expired in the target's handler queue: check MessagingOptions.HandlerConcurrency and HandlerOptions.MaxConcurrency";
    public const string TooOld = "too old for the target to tell whether it is a duplicate";
    public const string QueueFull = "the member receives more slowly than this node sends, so the send queue (8 MiB) is full";
    public const string Dropped = "dropped for a newer message: too many messages to this member were waiting (MessagingOptions.SendQueue)";
    public const string MissingParts = "some parts of the large payload are missing";
    public const string TooManyPending = "this node is at its limit of unfinished sends (MessagingOptions.MaxPending)";

    public static string UnknownCodec(int id) =>
        $"{UnknownCodecPrefix} {id}: add it to GossipOptions.MessageTypes on every node that may receive it, or use another codec";

    public static string UnknownCompression(int id) => $"{UnknownCompressionPrefix} {id}: add it to MessagingOptions.Compressors on every node";

    /// <summary>Whether a reason shows that no handler began. Not every one does: a reply that cannot be delivered or read is refused, too.</summary>
    public static bool IsBeforeHandling(string? reason) =>
        reason is Stopping or WrongGeneration or Expired || reason?.StartsWith(Overloaded, StringComparison.Ordinal) == true;

    /// <summary>Whether the reason is an unknown codec or compression. A retry cannot succeed until the missing codec or compressor is added.</summary>
    public static bool IsUnknownEncoding(string? reason) =>
        reason is not null
            && (reason.StartsWith(UnknownCodecPrefix, StringComparison.Ordinal) || reason.StartsWith(UnknownCompressionPrefix, StringComparison.Ordinal));
}

/// <summary>
/// The wire format of an answer: either a receipt, which reports the outcome of a reliable message, or the reply to a request. Both have an address, an
/// outcome and an error text. A reply can also have a payload with its type and headers, or the type of an exception.
/// </summary>
internal ref struct AnswerFields
{
    /// <summary>The largest number of messages that one receipt covers.</summary>
    public const int MaxCount = 1024;

    // Fields 1 to 3 belong to DeliveryAddress.
    private const int OutcomeField = 4;
    private const int ErrorField = 5;
    private const int CodecField = 6;
    private const int CompressionField = 7;
    private const int PayloadField = 8;
    private const int ErrorTypeField = 9;
    private const int PartsIdField = 10;
    private const int PartsCountField = 11;

    // Field 12 belongs to DeliveryAddress.
    private const int CountField = 13;
    private const int TypeField = 14;
    private const int HeaderField = 15;
    private const int NameField = 16;

    private const int MaxFixedSize = 56; // in bytes: the numeric fields after the address, plus the payload's field key and length

    private DeliveryAddress _address;
    private int _outcome;
    private ReadOnlySpan<byte> _error;
    private ReadOnlySpan<byte> _errorType;
    private ReadOnlySpan<byte> _payload;
    private int _codec;
    private int _compression;
    private ulong _partsId;
    private int _partsCount;
    private int _count;
    private int _type;
    private int _name;
    private MessageHeaders _headers;
    private ReadOnlySpan<byte> _source;

    public readonly DeliveryAddress Address => _address;

    /// <summary>The number of consecutive messages that a receipt covers. <see cref="Address"/> holds the sequence number of the first message.</summary>
    public readonly int Count => Math.Max(1, _count);

    /// <summary>Whether the target refused the message because it was addressed to a different generation, which means that the target has restarted.</summary>
    public readonly bool IsWrongGeneration =>
        (SendOutcome)_outcome == SendOutcome.Refused && System.Text.Ascii.Equals(_error, Refusal.WrongGeneration);

    public static bool TryRead(ReadOnlySpan<byte> source, out AnswerFields answer)
    {
        answer = default;
        answer._source = source;
        var reader = new WireReader(source);
        while (reader.Next())
        {
            if (answer._address.TryReadField(ref reader))
            {
                continue;
            }

            switch (reader.Field)
            {
                case OutcomeField:
                    reader.Read(ref answer._outcome);
                    break;
                case ErrorField when reader.Type == WireType.Bytes:
                    answer._error = reader.Bytes;
                    break;
                case CodecField:
                    reader.Read(ref answer._codec);
                    break;
                case CompressionField:
                    reader.Read(ref answer._compression);
                    break;
                case PayloadField when reader.Type == WireType.Bytes:
                    answer._payload = reader.Bytes;
                    break;
                case ErrorTypeField when reader.Type == WireType.Bytes:
                    answer._errorType = reader.Bytes;
                    break;
                case PartsIdField:
                    reader.Read(ref answer._partsId);
                    break;
                case PartsCountField:
                    reader.Read(ref answer._partsCount);
                    break;
                case CountField:
                    reader.Read(ref answer._count);
                    break;
                case TypeField:
                    reader.Read(ref answer._type);
                    break;
                case NameField:
                    reader.Read(ref answer._name);
                    break;
                case HeaderField:
                    answer._headers.ValidateAndCount(reader.Bytes);
                    break;
            }
        }

        return !reader.Malformed && answer.IsValid;
    }

    private readonly int Type => _name >= MessageTypeNames.First ? _name : _type;

    // A target can report only Handled, NoHandler, Failed or Refused. The sender itself determines Sent, TimedOut, Unreachable and Left.
    private readonly bool IsValid =>
        _outcome is >= (int)SendOutcome.Handled and <= (int)SendOutcome.Refused
        && _count <= MaxCount
        && _type <= MessageTypeNumber.Max
        && _headers.IsValid
        && _error.Length <= MessageLimits.MaxErrorBytes
        && _errorType.Length <= MessageLimits.MaxErrorTypeBytes
        && _payload.Length <= MessageLimits.MaxPayloadSize;

    /// <summary>Copies the fields out of the packet. The earlier parts of a large reply are in <paramref name="store"/>.</summary>
    public readonly Answer ToAnswer(MessageKind kind, NodeInstance from, PartStore store, PayloadFormats formats)
    {
        if (kind == MessageKind.Reply && (SendOutcome)_outcome == SendOutcome.Handled)
        {
            var parts = new PartList(_partsId, _partsCount);
            if (formats.FindRefusal(_codec, _compression) is { } unknown)
            {
                store.Drop(from, parts);
                return Answer.Refused(unknown);
            }

            byte[]? reassembled = null;
            if (!parts.IsEmpty && !store.TryReassemble(from, parts, _payload, out reassembled))
            {
                return Answer.Refused(Refusal.MissingParts);
            }

            return formats.TryDecode(_codec, _compression, _payload, reassembled, out var reply, out var refusal)
                ? new Answer(SendOutcome.Handled, Reply: reply.AsReply(Type, _headers.IsEmpty ? null : _headers.Read(_source, HeaderField)))
                : Answer.Refused(refusal);
        }

        return _outcome == (int)SendOutcome.NoHandler ? Answer.NoHandler(Text(_error)) : new Answer((SendOutcome)_outcome, Text(_error), Text(_errorType));
    }

    public static int SizeBound(in Answer answer) =>
        DataPacket.MaxFraming + DeliveryAddress.MaxSize + MaxFixedSize + answer.Reply.Size + MessageHeaders.SizeBound(answer.Reply.ReplyHeadersOrNull)
        + (answer is { Error: null, ErrorType: null } ? 0 : MessageLimits.MaxErrorBytes + MessageLimits.MaxErrorTypeBytes);

    public static void Write(ref WireWriter writer, MessageKind kind, in DeliveryAddress address, in Answer answer, int count)
    {
        address.Write(ref writer);
        writer.Number(OutcomeField, (int)answer.Outcome);
        if (answer.Error is { } error)
        {
            writer.Text(ErrorField, error);
        }

        if (kind != MessageKind.Reply)
        {
            writer.Number(CountField, count == 1 ? 0 : count);
            return;
        }

        if (answer.Outcome == SendOutcome.Handled)
        {
            writer.Number(CodecField, (int)answer.Reply.Kind);
            writer.Number(CompressionField, answer.Reply.CompressorId);
            writer.Bytes(PayloadField, answer.Reply.Encoded.Span);
            writer.Number(PartsIdField, answer.Parts.Id);
            writer.Number(PartsCountField, answer.Parts.Count);
            MessageTypeNames.Write(ref writer, TypeField, NameField, answer.Reply.ReplyType ?? 0);
            MessageHeaders.Write(ref writer, HeaderField, answer.Reply.ReplyHeadersOrNull);
        }

        if (answer.ErrorType is { } type)
        {
            writer.Text(ErrorTypeField, type);
        }
    }

    private static string? Text(ReadOnlySpan<byte> utf8) => utf8.IsEmpty ? null : UntrustedText.Clean(System.Text.Encoding.UTF8.GetString(utf8));
}
