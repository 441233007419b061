using System.Collections.Immutable;
using System.Diagnostics;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>
/// Sends messages and requests: resolves the targets, encodes the message once for all targets, and delivers it with the requested guarantee.
/// </summary>
internal sealed class MessageSender(
    INodeContext host,
    LaneTable lanes,
    IFallbackSender fallback,
    PayloadCompression compression,
    BestEffortSender bestEffort,
    SizeLimit maxMessage)
{
    /// <summary>Sends the parts of large payloads, each as a request of this sender.</summary>
    public PartSender Parts => LazyInitializer.EnsureInitialized(
        ref field, () => new PartSender((to, type, part, options, token) => RequestAsync(to, type, part, options, token).AsTask(), host.TimeProvider));

    public ValueTask<SendResult> SendAsync(
        Target target, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        if (GossipTracing.HasListeners)
        {
            return SendTracedAsync(target, type, payload, options, cancellationToken);
        }

        if (target.SingleNodeId.IsNone || cancellationToken.IsCancellationRequested)
        {
            return SendToRecipientsAsync(target, type, payload, options, cancellationToken);
        }

        SendResult? sent;
        try
        {
            if (options.Delivery == Delivery.Reliable)
            {
                MessageLimits.Check(payload, options.Headers, options.Timeout, maxMessage);
                return PartSender.IsLarge(payload)
                    ? SendToRecipientsAsync(target, type, payload, options, cancellationToken)
                    : SendReliablyAsync(target.SingleNodeId, type, payload, options, cancellationToken);
            }

            // A best-effort send usually completes as soon as the message is passed to the network. Nothing outlives the call, so nothing is allocated.
            MessageLimits.Check(payload, options.Headers, options.Timeout);
            sent = bestEffort.TrySendDirect(target.SingleNodeId, type, payload, options);
            if (sent is null)
            {
                return bestEffort.SendAsync(target.SingleNodeId, type, payload, options, cancellationToken);
            }
        }
        catch (Exception e)
        {
            return ValueTask.FromException<SendResult>(e); // like the async paths, report errors through the returned task
        }

        return new ValueTask<SendResult>(sent);
    }

    /// <summary>
    /// Sends a small message to one node without waiting for anything. Returns false when there is no room for it, and null when only
    /// <see cref="SendAsync"/> can send it.
    /// </summary>
    /// <param name="to">The node.</param>
    /// <param name="type">The type number.</param>
    /// <param name="payload">The content.</param>
    /// <param name="options">The options, of which only the timeout is used.</param>
    /// <param name="hasMiddlewareOrMetrics">
    /// Whether outbound middleware or metrics are active. The message must then take the normal send path, which runs them.
    /// </param>
    public bool? TryPost(NodeId to, int type, in MessagePayload payload, SendOptions options, bool hasMiddlewareOrMetrics)
    {
        var view = host.View;
        var recipient = Target.Recipient.Of(view, to).ResolveClient(host.Clients);
        if (to == view.Local.Id || !recipient.IsPresent || lanes.Find(recipient) is not { } peer)
        {
            return null;
        }

        if (hasMiddlewareOrMetrics || GossipTracing.HasListeners || PartSender.IsLarge(payload))
        {
            return peer.HasRoomToPost ? null : false;
        }

        MessageLimits.CheckPayload(payload, maxMessage);
        return compression.ShouldCompress(payload)
            ? TryPost(peer, type, compression.CompressFor(recipient.Member, payload), options.Timeout)
            : TryPost(peer, type, payload, options.Timeout); // a separate call, so that the payload struct is not copied, which is slow

        static bool TryPost(LanePeer peer, int type, in MessagePayload payload, TimeSpan timeout) =>
            peer.TryPost(new LaneMessage(MessageMode.Reliable, type, payload, timeout), timeout);
    }

    /// <summary>Sends a request to one node, and returns the reply. Throws for any other outcome.</summary>
    public async Task<MessagePayload> RequestReplyAsync(
        NodeId to, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken)
    {
        var (target, answer) = options.IsIdempotent
            ? await RequestWithRetryAsync(to, type, payload, options, cancellationToken).ConfigureAwait(false)
            : await RequestAsync(to, type, payload, options, cancellationToken).ConfigureAwait(false);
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

    /// <summary>Sends a request to one node. Cancellation by the caller is passed on to the remote handler.</summary>
    public ValueTask<(NodeInstance Target, Answer Answer)> RequestAsync(
        NodeId to, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken) => GossipTracing.HasListeners
        ? RequestTracedAsync(to, type, payload, options, cancellationToken)
        : RequestOneAsync(to, type, payload, options, cancellationToken);

    private async ValueTask<(NodeInstance Target, Answer Answer)> RequestTracedAsync(
        NodeId to, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken)
    {
        using var activity = GossipTracing.StartSend("gossip.request", type, ActivityKind.Client);
        try
        {
            var (target, answer) = await RequestOneAsync(
                to, type, payload, options with { Headers = GossipTracing.Inject(activity, options.Headers) }, cancellationToken).ConfigureAwait(false);
            GossipTracing.SetOutcome(activity, answer.Outcome, answer.Error);
            return (target, answer);
        }
        catch (Exception e)
        {
            GossipTracing.Fail(activity, e);
            throw;
        }
    }

    private ValueTask<(NodeInstance Target, Answer Answer)> RequestOneAsync(
        NodeId to, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken)
    {
        MessageLimits.Check(payload, options.Headers, options.Timeout, maxMessage);
        cancellationToken.ThrowIfCancellationRequested();
        var view = host.View;
        if (to == view.Local.Id)
        {
            return new((view.Local.Instance, new Answer(SendOutcome.Unreachable, "a node does not send to itself")));
        }

        var recipient = Target.Recipient.Of(view, to).ResolveClient(host.Clients);
        if (!recipient.IsPresent && recipient.Refusal is { } refusal)
        {
            return new((recipient.Instance, refusal));
        }

        var content = options.MayCompress ? compression.CompressFor(recipient.Member, payload) : payload;
        return PartSender.IsLarge(content)
            ? RequestLargeAsync(recipient, type, content, options, cancellationToken)
            : RequestAsync(
                recipient, type, Encode(MessageMode.Request, type, content, options.Headers, options.Timeout, default), options.Timeout, cancellationToken);
    }

    private async ValueTask<(NodeInstance Target, Answer Answer)> RequestLargeAsync(
        Target.Recipient recipient, int type, MessagePayload content, RequestOptions options, CancellationToken cancellationToken)
    {
        var partsResult = await SendPartsAsync(recipient.Instance, Parts.CreatePartList(content), content, options.Timeout, cancellationToken)
            .ConfigureAwait(false);
        if (partsResult.Failure is { } failure)
        {
            return (recipient.Instance, failure);
        }

        var message = Encode(MessageMode.Request, type, content, options.Headers, partsResult.TimeLeft, partsResult.Parts);
        return await RequestAsync(recipient, type, message, partsResult.TimeLeft, cancellationToken).ConfigureAwait(false);
    }

    private ValueTask<(NodeInstance Target, Answer Answer)> RequestAsync(
        in Target.Recipient recipient, int type, in LaneMessage message, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var isLibraryRequest = type < MessageTypeNumber.FirstLibrary;
        return lanes.Find(recipient) is { } peer
            ? peer.RequestAsync(message, new LaneRequest(timeout) { IsLibraryRequest = isLibraryRequest }, cancellationToken)
            : fallback.RequestAsync(recipient.Instance, message.ToEncoded(host.TimeProvider.GetUtcNow()).Encoded, timeout, isLibraryRequest, cancellationToken);
    }

    /// <summary>Sends an idempotent request to one node, and retries until it is answered or times out, even across restarts of that node.</summary>
    public async Task<(NodeInstance Target, Answer Answer)> RequestWithRetryAsync(
        NodeId to, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken)
    {
        var start = host.TimeProvider.GetTicks();
        for (var (attempts, remaining) = (1, options.Timeout); ; attempts++)
        {
            var (target, answer) = await RequestAsync(to, type, payload, options with { Timeout = remaining }, cancellationToken).ConfigureAwait(false);
            var delay = RetrySchedule.AfterFailure(attempts);
            remaining = options.Timeout - host.TimeProvider.Since(start) - delay;
            if (answer.Outcome is not (SendOutcome.Refused or SendOutcome.Unreachable or SendOutcome.Left) || Refusal.IsUnknownEncoding(answer.Error)
                || to == host.Self.Id || remaining <= TimeSpan.Zero)
            {
                return (target, answer);
            }

            await Task.Delay(delay, host.TimeProvider, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Sends a reliable message that fits in one frame to one node. This is the most common case, so it avoids allocations.</summary>
    private ValueTask<SendResult> SendReliablyAsync(NodeId to, int type, in MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        var view = host.View;
        if (to == view.Local.Id)
        {
            return new ValueTask<SendResult>(new SendResult([]));
        }

        var recipient = Target.Recipient.Of(view, to).ResolveClient(host.Clients);
        var content = options.MayCompress ? compression.CompressFor(recipient.Member, payload) : payload;
        return SendReliablyAsync(
            recipient, Encode(MessageMode.Reliable, type, content, options.Headers, options.Timeout, default), options, options.Timeout, cancellationToken);
    }

    private ValueTask<SendResult> SendReliablyAsync(
        in Target.Recipient recipient, in LaneMessage message, SendOptions options, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (!recipient.IsPresent && recipient.Refusal is { } refusal)
        {
            return new ValueTask<SendResult>(refusal.ToResult(recipient.Instance));
        }

        return lanes.Find(recipient) is { } peer
            ? peer.SendAsync(message, timeout, options.WhenFull, options.FailsFast, cancellationToken)
            : fallback.SendAsync(recipient.Instance, message.ToEncoded(host.TimeProvider.GetUtcNow()).Encoded, options, timeout, cancellationToken);
    }

    private async ValueTask<SendResult> SendTracedAsync(
        Target target, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        using var activity = GossipTracing.StartSend("gossip.send", type, ActivityKind.Producer);
        try
        {
            var result = await SendToRecipientsAsync(
                target, type, payload, options with { Headers = GossipTracing.Inject(activity, options.Headers) }, cancellationToken).ConfigureAwait(false);
            var firstFailure = result.Targets.FirstOrDefault(static target => !target.Succeeded);
            GossipTracing.SetOutcome(activity, firstFailure.Outcome, firstFailure.Error);
            return result;
        }
        catch (Exception e)
        {
            GossipTracing.Fail(activity, e);
            throw;
        }
    }

    private async ValueTask<SendResult> SendToRecipientsAsync(
        Target target, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        MessageLimits.Check(payload, options.Headers, options.Timeout, options.Delivery == Delivery.Reliable ? maxMessage : null);
        cancellationToken.ThrowIfCancellationRequested();
        var recipients = target.Select(host).ToImmutableArray();
        if (recipients.IsEmpty)
        {
            return new SendResult([]);
        }

        var result = await SendToRecipientsAsync(target, recipients, type, payload, options, cancellationToken).ConfigureAwait(false);
        if (ReferenceEquals(target, Target.All) && host.Hooks.Wants(typeof(BroadcastSent)))
        {
            host.Hooks.Publish(new BroadcastSent(type, payload.Size, result));
        }

        return result;
    }

    private async ValueTask<SendResult> SendToRecipientsAsync(
        Target target,
        ImmutableArray<Target.Recipient> recipients,
        int type,
        MessagePayload payload,
        SendOptions options,
        CancellationToken cancellationToken)
    {
        if (options.Delivery == Delivery.Reliable)
        {
            var content = CompressForRecipients();
            var list = Parts.CreatePartList(content);
            var body = EncodeForAll(MessageMode.Reliable, type, content, options, list);
            return new SendResult(list.IsEmpty
                ? await SendReliablyToRecipientsAsync(recipients, body, options, cancellationToken).ConfigureAwait(false)
                : await SendLargeAsync(recipients, list, content, body, options, cancellationToken).ConfigureAwait(false));
        }

        if (ReferenceEquals(target, Target.All)
            && await bestEffort.TryBroadcastAsync(type, payload, options, cancellationToken).ConfigureAwait(false) is { } outcome)
        {
            return new SendResult([.. recipients.Select(recipient => new TargetResult(recipient.Instance, outcome.Outcome, outcome.Error))]);
        }

        var message = EncodeForAll(MessageMode.BestEffort, type, CompressForRecipients(), options, default);
        return new SendResult(await bestEffort.SendAsync(recipients, message, options, cancellationToken).ConfigureAwait(false));

        MessagePayload CompressForRecipients() => options.MayCompress ? compression.CompressFor(recipients, payload) : payload;
    }

    private ReadOnlyMemory<byte> EncodeForAll(MessageMode mode, int type, in MessagePayload payload, SendOptions options, PartList list) =>
        Envelope.EncodeBody(mode, type, PartSender.GetTail(payload, list), host.TimeProvider.GetUtcNow(), options.Headers, options.Timeout, list);

    /// <summary>Prepares a message for one node. Headers are encoded here, outside any lock, because reading their dictionary can run user code.</summary>
    private LaneMessage Encode(
        MessageMode mode, int type, in MessagePayload payload, IReadOnlyDictionary<string, string>? headers, TimeSpan timeout, PartList list) =>
        headers is null && list.IsEmpty
            ? new LaneMessage(mode, type, payload, timeout)
            : new LaneMessage(Envelope.EncodeBody(mode, type, PartSender.GetTail(payload, list), host.TimeProvider.GetUtcNow(), headers, timeout, list));

    /// <summary>
    /// Sends the parts of a payload that is too large for one frame, but not its tail. Returns the remaining timeout, and the failure if there was one.
    /// </summary>
    private async ValueTask<(PartList Parts, TimeSpan TimeLeft, Answer? Failure)> SendPartsAsync(
        NodeInstance to, PartList list, MessagePayload payload, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (list.IsEmpty)
        {
            return (list, timeout, null);
        }

        var start = host.TimeProvider.GetTicks();
        var failure = await Parts.SendAsync(to, list, payload.Encoded, timeout, cancellationToken).ConfigureAwait(false);
        var remaining = timeout - host.TimeProvider.Since(start);
        return (list, remaining, failure
            ?? (remaining <= TimeSpan.Zero ? new Answer(SendOutcome.TimedOut, $"not all parts of the large payload arrived within {timeout}") : null));
    }

    /// <summary>
    /// Sends a message that is too large for one frame. Each target first gets the parts of the payload, and then the message itself, which carries
    /// the tail of the payload.
    /// </summary>
    private async Task<ImmutableArray<TargetResult>> SendLargeAsync(
        ImmutableArray<Target.Recipient> recipients,
        PartList list,
        MessagePayload payload,
        ReadOnlyMemory<byte> body,
        SendOptions options,
        CancellationToken cancellationToken)
    {
        return [.. await Task.WhenAll(recipients.Select(SendAsync)).ConfigureAwait(false)];

        async Task<TargetResult> SendAsync(Target.Recipient recipient)
        {
            if (recipient.Refusal is { } refusal)
            {
                return new TargetResult(recipient.Instance, refusal.Outcome, refusal.Error);
            }

            var partsResult = await SendPartsAsync(recipient.Instance, list, payload, options.Timeout, cancellationToken).ConfigureAwait(false);
            return partsResult.Failure is { } failure
                ? new TargetResult(recipient.Instance, failure.Outcome, failure.Error)
                : (await SendReliablyAsync(recipient, new LaneMessage(body), options, partsResult.TimeLeft, cancellationToken)
                    .ConfigureAwait(false)).Targets[0];
        }
    }

    private async Task<ImmutableArray<TargetResult>> SendReliablyToRecipientsAsync(
        ImmutableArray<Target.Recipient> recipients, ReadOnlyMemory<byte> body, SendOptions options, CancellationToken cancellationToken)
    {
        var sends = recipients.Select(recipient => SendReliablyAsync(recipient, new LaneMessage(body), options, options.Timeout, cancellationToken).AsTask());
        return [.. (await Task.WhenAll(sends).ConfigureAwait(false)).Select(static result => result.Targets[0])];
    }
}
