namespace Gossip.Messaging;

/// <summary>The outbound path of the application's messages.</summary>
internal sealed class SendPath(MessagingService messaging) : OneWayPath<SendResult>(messaging, MessageOperation.Send)
{
    private readonly TargetSender _sender = messaging.TargetSender;

    protected override ValueTask<SendResult> Start(in OutboundCall<SendOptions> call, ref CallMeasurement measurement, CancellationToken cancellationToken) =>
        _sender.SendAsync(call.Target, call.Type, call.Payload, call.Options, ref measurement, cancellationToken);

    protected override OutboundResult Wrap(SendResult result) => new(result);

    protected override SendResult Unwrap(in OutboundResult result) => result.Result ?? throw new InvalidOperationException(
        "An outbound middleware returned no SendResult for a message. Return the result of next, or an OutboundResult with a SendResult.");

    protected override (SendOutcome Outcome, string? Error)? FindFailure(SendResult result) =>
        result.FirstFailure is { } failure ? (failure.Outcome, failure.Error) : null;
}
