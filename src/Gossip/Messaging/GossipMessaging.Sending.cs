using Gossip.Messaging;

namespace Gossip;

/// <content>The send path: metrics, then the outbound middleware, then <see cref="MessageSender"/>.</content>
public sealed partial class GossipMessaging
{
    private readonly OutboundPipeline _outbound = new();

    /// <summary>The middleware for everything that the node sends.</summary>
    internal OutboundPipeline Outbound => _outbound;

    /// <summary>
    /// Adds a middleware for all messages, requests and publications that the node sends, and for streams that it opens. Middleware runs in the order in
    /// which it was added.
    /// </summary>
    /// <param name="middleware">The middleware.</param>
    /// <remarks>While no middleware is registered, the pipeline allocates no memory.</remarks>
    /// <returns>
    /// A registration that removes the middleware when it is disposed. Messages that are already in the pipeline still pass through the middleware.
    /// </returns>
    public IDisposable UseOutbound(OutboundMiddleware middleware)
    {
        ArgumentNullException.ThrowIfNull(middleware);
        return _outbound.Add(middleware);
    }

    private ValueTask<SendResult> SendCoreAsync(
        Target target, int type, MessagePayload payload, SendOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(target);
        ThrowIfStopping();
        options ??= SendOptions.Default;
        return Counters.Instruments is { IsEnabled: true } instruments
            ? SendMeasuredAsync(instruments, target, type, payload, options, cancellationToken)
            : SendUnmeasuredAsync(target, type, payload, options, cancellationToken);
    }

    /// <summary>Measures a send. This is a separate method, so that only measured messages allocate the lambda's closure.</summary>
    private ValueTask<SendResult> SendMeasuredAsync(
        MessagingInstruments instruments, Target target, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        return instruments.MeasureAsync(() => SendUnmeasuredAsync(target, type, payload, options, cancellationToken), ErrorOf, "send", type, payload.Size);

        static string? ErrorOf(SendResult result) =>
            result.Succeeded || result.IsEmpty ? null : result.Targets.First(static target => !target.Succeeded).Outcome.ToString();
    }

    private ValueTask<SendResult> SendUnmeasuredAsync(
        Target target, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken) =>
        _outbound.IsEmpty
            ? _sender.SendAsync(target, type, payload, options, cancellationToken)
            : SendThroughMiddlewareAsync(target, type, payload, options, cancellationToken);

    private async ValueTask<SendResult> SendThroughMiddlewareAsync(
        Target target, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        var message = new OutboundMessage
        {
            Target = target,
            Type = type,
            Verb = MessageVerb.Message,
            Payload = payload,
            Headers = options.Headers,
            Delivery = options.Delivery,
            Timeout = options.Timeout,
        };
        var result = await _outbound.RunAsync(message, SendAsync, cancellationToken).ConfigureAwait(false);
        return result.Result
            ?? throw new InvalidOperationException(
                "An outbound middleware returned no SendResult for a message. Return the result of next, or an OutboundResult with a SendResult.");

        async ValueTask<OutboundResult> SendAsync(OutboundMessage message, CancellationToken token) => new(await _sender.SendAsync(
            message.Target,
            MessageTypeNumber.Checked(message.Type),
            message.Payload,
            options with { Headers = message.Headers, Delivery = message.Delivery, Timeout = message.Timeout },
            token).ConfigureAwait(false));
    }

    private Task<MessagePayload> RequestCoreAsync(NodeId to, int type, MessagePayload payload, RequestOptions? options, CancellationToken cancellationToken) =>
        Counters.Instruments is { IsEnabled: true } instruments
            ? RequestMeasuredAsync(instruments, to, type, payload, options, cancellationToken)
            : RequestUnmeasuredAsync(to, type, payload, options, cancellationToken);

    private Task<MessagePayload> RequestMeasuredAsync(
        MessagingInstruments instruments, NodeId to, int type, MessagePayload payload, RequestOptions? options, CancellationToken cancellationToken) =>
        instruments.MeasureAsync(
            () => new ValueTask<MessagePayload>(RequestUnmeasuredAsync(to, type, payload, options, cancellationToken)),
            static _ => null,
            "request",
            type,
            payload.Size).AsTask();

    private async Task<MessagePayload> RequestUnmeasuredAsync(
        NodeId to, int type, MessagePayload payload, RequestOptions? options, CancellationToken cancellationToken)
    {
        ThrowIfStopping();
        options ??= RequestOptions.Default;
        if (_outbound.IsEmpty)
        {
            return await RequestWithoutMiddlewareAsync(to, type, payload, options, cancellationToken).ConfigureAwait(false);
        }

        var message = new OutboundMessage
        {
            Target = Target.Node(to),
            Type = type,
            Verb = MessageVerb.Request,
            Payload = payload,
            Headers = options.Headers,
            Delivery = Delivery.Reliable,
            Timeout = options.Timeout,
        };
        return (await _outbound.RunAsync(message, RequestAsync, cancellationToken).ConfigureAwait(false)).Reply;

        async ValueTask<OutboundResult> RequestAsync(OutboundMessage message, CancellationToken token) => new(await RequestWithoutMiddlewareAsync(
            message.Target.SingleNodeId is { IsNone: false } node
                ? node
                : throw new InvalidOperationException(
                    "An outbound middleware changed the target of a request to something other than a single node. Use Target.Node(id)."),
            MessageTypeNumber.Checked(message.Type),
            message.Payload,
            options with { Headers = message.Headers, Timeout = message.Timeout },
            token).ConfigureAwait(false));
    }

    internal async Task<MessagePayload> RequestWithoutMiddlewareAsync(
        NodeId to, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken)
    {
        var (target, answer) = options.IsIdempotent
            ? await _sender.RequestWithRetryAsync(to, type, payload, options, cancellationToken).ConfigureAwait(false)
            : await _sender.RequestAsync(to, type, payload, options, cancellationToken).ConfigureAwait(false);
        return answer.Outcome switch
        {
            SendOutcome.Handled => answer.Reply,
            SendOutcome.NoHandler => throw new NoHandlerException(target, type),
            SendOutcome.Failed => throw new RemoteHandlerException(target, answer.ErrorType ?? nameof(Exception), answer.Error ?? ""),
            SendOutcome.Refused when Refusal.IsUnknownEncoding(answer.Error) => throw new UnknownEncodingException(target, answer.Error!),
            SendOutcome.Refused => throw new RequestRefusedException(target, answer.Error),
            SendOutcome.TimedOut => throw new RequestTimeoutException(target, options.Timeout),
            _ => throw new MemberUnreachableException(target, answer.Error),
        };
    }
}
