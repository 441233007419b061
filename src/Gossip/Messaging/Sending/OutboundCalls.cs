using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging;

/// <summary>Starts the application's messages and requests on their <see cref="OutboundPath{TOptions, TResult}"/>.</summary>
internal sealed class OutboundCalls(MessagingService messaging, ILogger logger)
{
    private static readonly SendOptions PostOptions = new() { WhenFull = QueueFullMode.Fail };

    private readonly OutboundPipeline _outbound = messaging.Outbound;
    private readonly MessageSender _sender = messaging.Sender;
    private readonly MessagingInstruments _instruments = messaging.Instruments;
    private readonly SendPath _sends = new(messaging);
    private readonly RequestPath _requests = new(messaging);
    private bool _hasLoggedSkip;

    public ValueTask<SendResult> SendCoreAsync(
        Target target, int type, MessagePayload payload, SendOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(target);
        messaging.ThrowIfStopping();
        var sending = _sends.RunAsync(new(target, Topic: null, type, payload, options ?? SendOptions.Default), cancellationToken);

        // Only a send to one node has ever been a pooled task. Programs may block on the others, or await them twice.
        return target.IsSingleNode ? sending : sending.Preserve();
    }

    public Task<MessagePayload> RequestCoreAsync(Target to, int type, MessagePayload payload, RequestOptions? options, CancellationToken cancellationToken)
    {
        try
        {
            messaging.ThrowIfStopping();
        }
        catch (GossipException e)
        {
            return Task.FromException<MessagePayload>(e);
        }

        return _requests.RunAsync(new(to, Topic: null, type, payload, options ?? RequestOptions.Default), cancellationToken).AsTask();
    }

    /// <summary>
    /// Queues a message without waiting. Returns false when the queue is full. Returns null when the message must go through <c>SendAsync</c>, because of
    /// middleware, tracing, the caller's context, its size or its target, or because the metrics take it as a sample.
    /// </summary>
    public bool? TryPostDirect(NodeId to, int type, in MessagePayload payload)
    {
        messaging.ThrowIfStopping();
        var series = _instruments.Find(MessageOperation.Send, type, topic: null);
        var isObserved = !_outbound.IsEmpty || GossipTracing.HasListeners || series is { IsSampleDue: true } || messaging.Hosted.CaptureContext(type).HasValue;
        var isPosted = _sender.TryPost(to, type, payload, PostOptions, isObserved);
        if (isPosted == true)
        {
            series?.CountCall();
        }

        return isPosted;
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

    public Target ChooseOne(Target target)
    {
        ArgumentNullException.ThrowIfNull(target);
        messaging.ThrowIfStopping();
        return !target.SingleNodeId.IsNone ? target
            : _sender.Resolve(Target.Random(target)) is [{ Instance.Id.IsNone: false } chosen] ? chosen.ToTarget()
            : throw new MemberUnreachableException(_sender.SkipsSender(target)
                ? $"No other member matches the target of the request: {SendResult.OnlySender}."
                : "No other member matches the target of the request. Check the members' tags and states.");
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
        var requests = _sender.Resolve(target).Select(recipient => AskAsync(recipient, linkedSource.Token)).ToArray();
        if (requests.Length == 0 && type >= MessageTypeNumber.FirstUser && !_hasLoggedSkip && _sender.SkipsSender(target))
        {
            // An empty sequence has no place for the reason.
            (_hasLoggedSkip, var name) = (true, MessageTypeNames.Describe(type));
            logger.SenderSkipped(name);
        }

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

        async Task<GatheredReply<TReply>> AskAsync(Target.Recipient recipient, CancellationToken token)
        {
            try
            {
                var reply = await RequestCoreAsync(recipient.ToTarget(), type, payload, options, token).ConfigureAwait(false);
                return new GatheredReply<TReply>(recipient.Instance, decode(reply));
            }
            catch (GossipException error)
            {
                return new GatheredReply<TReply>(recipient.Instance, error);
            }
        }
    }
}
