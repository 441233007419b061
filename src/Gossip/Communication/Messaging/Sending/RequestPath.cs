namespace Gossip.Messaging;

/// <summary>The outbound path of the application's requests.</summary>
internal class RequestPath(MessagingService messaging) : OutboundPath<RequestOptions, MessagePayload>(messaging, MessageOperation.Request)
{
    private readonly RequestSender _sender = messaging.Sender.Requests;

    protected override ValueTask<MessagePayload> Start(
        in OutboundCall<RequestOptions> call, ref CallMeasurement measurement, CancellationToken cancellationToken) => call.Target switch
        {
            Target.SenderItself => new(_sender.RequestHereAsync(call.Type, call.Payload, call.Options, cancellationToken)),
            { IsSingleNode: true } => new(_sender.RequestReplyAsync(call.Target.SingleNodeId, call.Type, call.Payload, call.Options, cancellationToken)),
            _ => throw new InvalidOperationException(
                "An outbound middleware changed the target of a request to something other than a single node. Use Target.Node(id)."),
        };

    protected override OutboundMessage Describe(in OutboundCall<RequestOptions> call) => new()
    {
        Target = call.Target,
        Topic = call.Topic,
        Type = call.Type,
        Verb = MessageVerb.Request,
        Payload = call.Payload,
        Headers = call.Options.Headers,
        Delivery = Delivery.Reliable,
        Timeout = call.Options.Timeout,
    };

    protected override RequestOptions Apply(RequestOptions options, OutboundMessage changed) =>
        options with { Headers = changed.Headers, Timeout = changed.Timeout };

    protected override OutboundResult Wrap(MessagePayload result) => new(result);

    protected override MessagePayload Unwrap(in OutboundResult result) => result.Reply;
}
