using Microsoft.Extensions.Logging;

namespace Gossip.Messaging;

internal static partial class MessagingLog
{
    public static void HandlerFailed(this ILogger logger, string type, MessageVerb verb, ulong id, NodeInstance sender, Exception exception)
    {
        if (exception is PayloadException && FailureReasons.Read(exception.Message) == FailureReason.Unreadable)
        {
            logger.Unreadable(verb, type, sender, exception.Message);
        }
        else
        {
            logger.HandlerThrew(type, verb, id, sender, exception);
        }
    }

    [LoggerMessage(400, LogLevel.Warning, "The handler of message type {Type} threw on {Verb} {Id} from {Sender}.")]
    public static partial void HandlerThrew(this ILogger logger, string type, MessageVerb verb, ulong id, NodeInstance sender, Exception exception);

    [LoggerMessage(401, LogLevel.Debug, "A malformed {Kind} from {Sender} was dropped.")]
    public static partial void Malformed(this ILogger logger, Wire.MessageKind kind, NodeInstance sender);

    [LoggerMessage(
        402,
        LogLevel.Information,
        "The shutdown timed out with unfinished work (running handlers: {Handlers}, unanswered sends: {Pending}). Unanswered sends are reported as timed out. "
            + "If handlers or targets are slow, raise GossipOptions.StopTimeout.")]
    public static partial void DrainTimedOut(this ILogger logger, int handlers, int pending);

    [LoggerMessage(403, LogLevel.Error, "Could not send an acknowledgement or a reply. The sender will retry or time out.")]
    public static partial void AnswerFailed(this ILogger logger, Exception exception);

    [LoggerMessage(EventId = 404, Message = "{Verb} of type {Type} (id {Id}) from {Sender} with {Size} bytes was handled in {Milliseconds:F1} ms.")]
    public static partial void Handled(
        this ILogger logger, LogLevel level, MessageVerb verb, string type, ulong id, NodeInstance sender, int size, double milliseconds);

    [LoggerMessage(405, LogLevel.Warning, "{Verb} of type {Type} (id {Id}) from {Sender} with {Size} bytes failed after {Milliseconds:F1} ms.")]
    public static partial void NotHandled(
        this ILogger logger, MessageVerb verb, string type, ulong id, NodeInstance sender, int size, double milliseconds, Exception error);

    [LoggerMessage(406, LogLevel.Warning, "Could not send a message to {Target}. The node retries.")]
    public static partial void TransmissionFailed(this ILogger logger, NodeInstance target, Exception exception);

    [LoggerMessage(407, LogLevel.Warning, "A trace listener (ActivityListener) threw. The message is handled without a trace.")]
    public static partial void TracingFailed(this ILogger logger, Exception exception);

    [LoggerMessage(408, LogLevel.Warning, "Could not announce compressors. Until the next membership change, this node gets Brotli or uncompressed data.")]
    public static partial void CompressionUntold(this ILogger logger, Exception exception);

    [LoggerMessage(
        409,
        LogLevel.Warning,
        "The handler of {Handler} was disposed, but one of its calls is still running after {Timeout}. "
            + "Disposal is no longer waiting for it. Make the handler finish sooner, or raise GossipOptions.StopTimeout.")]
    public static partial void DisposalTimedOut(this ILogger logger, string handler, TimeSpan timeout);

    [LoggerMessage(411, LogLevel.Information, "A request of type {Type} was not sent, because no other member matches: " + SendResult.OnlySender + ".")]
    public static partial void SenderSkipped(this ILogger logger, string type);

    [LoggerMessage(
        414,
        LogLevel.Warning,
        "The handler of {Handler} is overloaded: it receives more messages than it can finish within their timeout, so this node refuses the excess. "
        + "Send less, add silos, or make the handler faster. This is logged at most once a minute.")]
    public static partial void HandlerBehind(this ILogger logger, string handler);

    [LoggerMessage(
        416,
        LogLevel.Warning,
        "The handler of {Handler} is running more than {Calls} concurrent calls, because the limit rises with each hop for handlers "
        + "that send messages. If it uses a database or much memory, set its MaxConcurrency. This is logged once for each handler.")]
    public static partial void ManyCalls(this ILogger logger, string handler, int calls);

    [LoggerMessage(
        415,
        LogLevel.Warning,
        "A request from {Sender} was handled, but its reply was dropped, because too many replies are pending. The request will time out. "
        + "Send fewer concurrent requests, or on a silo raise MessagingOptions.MaxPendingBytes. This is logged at most once a minute.")]
    public static partial void ReplyDropped(this ILogger logger, NodeInstance sender);

    [LoggerMessage(433, LogLevel.Warning, "A {Verb} of type {Type} from {Sender} was not handled. {Reason}")]
    private static partial void Unreadable(this ILogger logger, MessageVerb verb, string type, NodeInstance sender, string reason);

    [LoggerMessage(434, LogLevel.Warning,
        "A posted message of type {Type} has failed after an outgoing grain call filter had waited: the filter has thrown, or its target did not take it. "
        + "To learn of that, use SendAsync.")]
    public static partial void FilteredPostFailed(this ILogger logger, string type, Exception? error);
}
