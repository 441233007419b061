using System.Globalization;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>The outcome of a message at its target, with the reason for a failure or the reply to a request.</summary>
internal readonly record struct Answer(
    SendOutcome Outcome, string? Error = null, string? ErrorType = null, MessagePayload Reply = default, PartList Parts = default)
{
    /// <summary>A sender cannot see why its target is silent. This is the one cause that an option explains.</summary>
    public const string SlowHandlerHint = "If the target runs, its handler is slow, or waits at MessagingOptions.HandlerConcurrency";

    private const string NoHandlerPrefix = "no handler for message type ";

    public static Answer MemberLeft => new(SendOutcome.Left, "the member left, died or restarted");

    /// <summary>The member still runs, but no longer knows whether it has handled the message.</summary>
    public static Answer SenderForgotten => new(SendOutcome.Left, "the member had given this node up, and may lack the message");

    /// <summary>The outcome of a call that was still pending when this node stopped.</summary>
    public static Answer Stopped => new(SendOutcome.TimedOut, Refusal.Stopping);

    public static Answer NoneWithin(TimeSpan timeout) => new(SendOutcome.TimedOut, $"no answer within {timeout}. {SlowHandlerHint}");

    public static Answer NoSlotWithin(TimeSpan timeout) => new(SendOutcome.TimedOut, $"{Refusal.TooManyPending}; timed out after {timeout}");

    public static Answer NoConnectionWithin(TimeSpan timeout) => new(SendOutcome.Unreachable, $"no connection within {timeout}");

    public static Answer NoConnectionIn(int attempts) => new(SendOutcome.Unreachable, $"no connection in {attempts} attempts");

    public static Answer NoHandler(int type) => new(SendOutcome.NoHandler, NoHandlerPrefix + (type == MessageTypeNames.Placeholder
        ? NumberedTypes.UnknownName
        : MessageLimits.Truncate(MessageTypeNames.Describe(type), MessageLimits.MaxErrorTypeBytes)));

    /// <summary>Puts the name of a type into another node's answer. A node without a handler rarely knows more than the name's number.</summary>
    public static Answer NoHandler(string? error) => error?.StartsWith(NoHandlerPrefix, StringComparison.Ordinal) == true
        && int.TryParse(error.AsSpan(NoHandlerPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var type)
        ? NoHandler(type)
        : new(SendOutcome.NoHandler, error);

    public static Answer Refused(string reason) => new(SendOutcome.Refused, reason);

    /// <summary>The handler has run, so this is no refusal, except for a reply that the requester's own limit rejects. Programs rely on that one.</summary>
    public static Answer ReplyNotDelivered(int size, string? reason)
    {
        var error = $"the reply of {size} bytes could not be delivered: {reason}";
        return reason?.StartsWith(Refusal.TooLargePrefix, StringComparison.Ordinal) == true ? Refused(error) : ReplyLost(error);
    }

    public static Answer ReplyLost(string reason) => new(SendOutcome.Failed, $"the request was handled, but {reason}", typeof(PayloadException).FullName);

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
    public const string TooLargePrefix = "too large";

    public static string SlowNode(string node) => $"{Overloaded}: {node} answers too slowly, and the calls that wait for it have used up their memory. "
        + "Send less at once, or raise MessagingOptions.MaxPendingBytes on the sender";

    public static string SlowHandler(string node) => $"{TargetBufferFull}. A handler of {node} is too slow. Send less at once, or raise that option there";

    public static string HandlerBehind(string node) => $"{Overloaded}: a handler of {node} is so far behind that it would not finish the message in time. "
        + "Send less, or check MessagingOptions.HandlerConcurrency and the handler's own options there";

    public static string UnknownCodec(int id) =>
        $"{UnknownCodecPrefix} {id}: add it to GossipOptions.MessageTypes on every node that may receive it, or use another codec";

    public static string UnknownCompression(int id) => $"{UnknownCompressionPrefix} {id}: add it to MessagingOptions.Compressors on every node";

    /// <summary>Whether a reason shows that no handler began. Not every one does: older versions refuse replies, and a node's own options can.</summary>
    public static bool IsBeforeHandling(string? reason) =>
        reason is Stopping or WrongGeneration or Expired || reason?.StartsWith(Overloaded, StringComparison.Ordinal) == true;

    /// <summary>Whether the reason is an unknown codec or compression. A retry cannot succeed until the missing codec or compressor is added.</summary>
    public static bool IsUnknownEncoding(string? reason) =>
        reason is not null
            && (reason.StartsWith(UnknownCodecPrefix, StringComparison.Ordinal) || reason.StartsWith(UnknownCompressionPrefix, StringComparison.Ordinal));
}
