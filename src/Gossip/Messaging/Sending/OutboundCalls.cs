using System.Runtime.CompilerServices;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>The way of an application's messages and requests: metrics, then the outbound middleware, then <see cref="MessageSender"/>.</summary>
internal sealed class OutboundCalls(INodeContext host, MessagingService messaging)
{
    private static readonly SendOptions PostOptions = new() { WhenFull = QueueFullMode.Fail };

    private readonly OutboundPipeline _outbound = messaging.Outbound;
    private readonly MessageSender _sender = messaging.Sender;
    private readonly MessagingInstruments? _instruments = messaging.Counters.Instruments;

    public ValueTask<SendResult> SendCoreAsync(
        Target target, int type, MessagePayload payload, SendOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(target);
        messaging.ThrowIfStopping();
        options ??= SendOptions.Default;
        return _instruments is { IsEnabled: true } instruments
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

    public Task<MessagePayload> RequestCoreAsync(NodeId to, int type, MessagePayload payload, RequestOptions? options, CancellationToken cancellationToken) =>
        _instruments is { IsEnabled: true } instruments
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
        messaging.ThrowIfStopping();
        options ??= RequestOptions.Default;
        if (_outbound.IsEmpty)
        {
            return await _sender.RequestReplyAsync(to, type, payload, options, cancellationToken).ConfigureAwait(false);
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

        async ValueTask<OutboundResult> RequestAsync(OutboundMessage message, CancellationToken token) => new(await _sender.RequestReplyAsync(
            message.Target.SingleNodeId is { IsNone: false } node
                ? node
                : throw new InvalidOperationException(
                    "An outbound middleware changed the target of a request to something other than a single node. Use Target.Node(id)."),
            MessageTypeNumber.Checked(message.Type),
            message.Payload,
            options with { Headers = message.Headers, Timeout = message.Timeout },
            token).ConfigureAwait(false));
    }

    /// <summary>
    /// Queues a message without waiting. Returns false when the queue is full. Returns null when the message must go through <c>SendAsync</c>, because of
    /// middleware, metrics, tracing, its size or its target.
    /// </summary>
    public bool? TryPostDirect(NodeId to, int type, in MessagePayload payload)
    {
        messaging.ThrowIfStopping();
        return _sender.TryPost(to, type, payload, PostOptions, hasMiddlewareOrMetrics: !_outbound.IsEmpty || _instruments is { IsEnabled: true });
    }

    public bool PostViaSend(NodeId to, int type, MessagePayload payload)
    {
        var sending = SendCoreAsync(Target.Node(to), type, payload, PostOptions, CancellationToken.None).AsTask();
        if (sending.IsCompleted)
        {
            return sending.GetAwaiter().GetResult().Succeeded;
        }

        _ = sending.ContinueWith(static task => _ = task.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        return true;
    }

    public NodeId ChooseOne(Target target)
    {
        ArgumentNullException.ThrowIfNull(target);
        messaging.ThrowIfStopping();
        var id = target.SingleNodeId.IsNone ? Target.Random(target).Select(host.View).FirstOrDefault().Instance.Id : target.SingleNodeId;
        return id.IsNone ? throw new MemberUnreachableException("No other member matches the target of the request. Check the members' tags and states.") : id;
    }

    public async IAsyncEnumerable<GatheredReply<TReply>> GatherAsync<TReply>(
        Target target,
        int type,
        MessagePayload payload,
        Func<MessagePayload, TReply> decode,
        RequestOptions? options,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        messaging.ThrowIfStopping();
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var requests = target.Select(host).Select(recipient => AskAsync(recipient.Instance, linkedSource.Token)).ToArray();
        try
        {
            await foreach (var completed in Task.WhenEach(requests).WithCancellation(cancellationToken).ConfigureAwait(false))
            {
                yield return await completed.ConfigureAwait(false);
            }
        }
        finally
        {
            await linkedSource.CancelAsync().ConfigureAwait(false);
        }

        async Task<GatheredReply<TReply>> AskAsync(NodeInstance member, CancellationToken token)
        {
            try
            {
                return new GatheredReply<TReply>(member, decode(await RequestCoreAsync(member.Id, type, payload, options, token).ConfigureAwait(false)));
            }
            catch (GossipException error)
            {
                return new GatheredReply<TReply>(member, error);
            }
        }
    }
}
