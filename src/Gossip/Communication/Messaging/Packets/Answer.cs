using System.Globalization;
using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>The outcome of a message at its target, with the reason for a failure or the reply to a request.</summary>
internal readonly record struct Answer(
    SendOutcome Outcome, string? Error = null, string? ErrorType = null, MessagePayload Reply = default, PartList Parts = default)
{
    /// <summary>A sender cannot see why its target is silent. This is the one cause that an option explains.</summary>
    public const string SlowHandlerHint = "The target is unreachable, or its handler is slow or waits for MessagingOptions.HandlerConcurrency";

    /// <summary>A host starts its services in turn, so a service that waits for this silo's handler keeps the silo from starting.</summary>
    private const string NotStartedHint = "This silo has not started, so its handlers do not run yet. "
        + "Register a hosted service that sends in StartAsync after UseOrleans, or send from a BackgroundService";

    private const string NoHandlerPrefix = "no handler for message type ";

    public FailureReason Reason => FailureReasons.Read(Error);

    public static Answer MemberLeft => new(SendOutcome.Left, "the member left, died or restarted");

    /// <summary>The member still runs, but no longer knows whether it has handled the message.</summary>
    public static Answer SenderForgotten => new(SendOutcome.Left, Refusal.SenderForgotten);

    /// <summary>The outcome of a call that was still pending when this node stopped.</summary>
    public static Answer Stopped => new(SendOutcome.TimedOut, Refusal.Stopping);

    public static Answer SubscriptionEnded => new(SendOutcome.NoHandler, "the subscription has ended");

    public static Answer NoneWithin(TimeSpan timeout) => new(SendOutcome.TimedOut, $"no answer within {timeout}. {SlowHandlerHint}");

    /// <summary>The timeout of a call to this node's own handler, while its silo is starting.</summary>
    public static Answer NotStartedWithin(TimeSpan timeout) => new(SendOutcome.TimedOut, $"no answer within {timeout}. {NotStartedHint}");

    public static Answer NoSlotWithin(TimeSpan timeout) => new(SendOutcome.TimedOut, $"{Refusal.TooManyPending}; timed out after {timeout}");

    public static Answer NoConnectionWithin(TimeSpan timeout) => new(SendOutcome.Unreachable, $"no connection within {timeout}");

    public static Answer NoLane => new(SendOutcome.Unreachable, "the client has restarted, or this node has too many clients");

    public static Answer NoConnectionIn(int attempts) => new(SendOutcome.Unreachable, $"no connection in {attempts} attempts");

    public static Answer NoHandler(int type) =>
        new(SendOutcome.NoHandler, NoHandlerPrefix + MessageLimits.Truncate(MessageTypeNames.Describe(type), MessageLimits.MaxErrorTypeBytes));

    /// <summary>Puts the name of a type into another node's answer. A node without a handler rarely knows more than the name's number.</summary>
    public static Answer NoHandler(string? error) => error?.StartsWith(NoHandlerPrefix, StringComparison.Ordinal) == true
        && int.TryParse(error.AsSpan(NoHandlerPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var type)
        ? NoHandler(type)
        : new(SendOutcome.NoHandler, error);

    public static Answer Refused(string reason) => new(SendOutcome.Refused, reason);

    /// <summary>
    /// Gets the answer for a reply that could not be delivered. The handler has run, so it is not a refusal. Only a reply that is too large for the requester
    /// is reported as refused, because existing programs rely on that.
    /// </summary>
    public static Answer ReplyNotDelivered(int size, in Answer failure)
    {
        var error = $"the reply of {size} bytes could not be delivered: {failure.Error}";
        return failure.Reason == FailureReason.TooLarge ? Refused(error) : ReplyLost(error);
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
        SendOutcome.Refused when Reason == FailureReason.UnknownEncoding => new UnknownEncodingException(target, Error!),
        SendOutcome.Refused => new RequestRefusedException(target, Error),
        SendOutcome.TimedOut when Error?.EndsWith(NotStartedHint, StringComparison.Ordinal) == true =>
            new RequestTimeoutException(target, timeout, NotStartedHint),
        SendOutcome.TimedOut when Reason == FailureReason.SilentSilo => new RequestTimeoutException(target, Error!),
        SendOutcome.TimedOut => new RequestTimeoutException(target, timeout),
        _ => new MemberUnreachableException(target, Error) { IsUnsent = Outcome == SendOutcome.Unreachable },
    };
}
