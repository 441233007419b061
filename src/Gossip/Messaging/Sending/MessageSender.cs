using System.Collections.Immutable;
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
    PayloadReaders readers,
    PayloadCompression compression,
    BestEffortSender bestEffort,
    OwnDelivery own,
    SizeLimit maxMessage)
{
    private static readonly Func<SendResult, SendResult> Unchanged = static result => result;

    private readonly RecipientCache _targets = new();
    private readonly RecipientCache _libraryTargets = new(); // they have another view
    private readonly Func<SendResult, SendResult> _excuse = host.Silos.Excuse;

    public PayloadReaders Readers => readers;

    /// <summary>Sends the parts of large payloads, each as a request of this sender.</summary>
    public PartSender Parts => LazyInitializer.EnsureInitialized(
        ref field, () => new PartSender((to, type, part, options, token) => RequestAsync(to, type, part, options, token).AsTask(), host.TimeProvider));

    /// <summary>Gets the recipients of a target. A tag or filter is evaluated once for each view.</summary>
    public ImmutableArray<Target.Recipient> Resolve(Target target, int type) =>
        target.Resolve(host, host.ViewFor(type), type < MessageTypeNumber.Unregistered ? _libraryTargets : _targets);

    /// <summary>Whether a target without recipients matches this node.</summary>
    public bool SkipsSender(Target target, int type) => Resolve(target.IncludingSelf(), type).Any(static recipient => recipient.IsLocal);

    /// <summary>Sends a message. Bad input throws at once, not through the returned task.</summary>
    public ValueTask<SendResult> SendAsync(Target target, int type, in MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        CallMeasurement none = default;
        return SendAsync(target, type, payload, options, ref none, cancellationToken);
    }

    /// <summary>Sends a message, and may take over its measurement.</summary>
    public ValueTask<SendResult> SendAsync(
        Target target, int type, in MessagePayload payload, SendOptions options, ref CallMeasurement measurement, CancellationToken cancellationToken)
    {
        MessageLimits.Check(payload, options.Headers, options.Timeout, options.Delivery == Delivery.Reliable ? maxMessage : null);
        cancellationToken.ThrowIfCancellationRequested();
        if (target.SingleNodeId is { IsNone: false } id)
        {
            var view = host.ViewFor(type);
            return id == view.Local.Id
                ? new(SendResult.WithoutSender)
                : SendAsync(Target.Recipient.Of(view, id).ResolveClient(host.Clients), type, payload, options, cancellationToken);
        }

        if (ReferenceEquals(target, Target.Clients))
        {
            // The payload is copied, because it is read after the members have answered, and the caller may reuse its memory before.
            return new(new ClientFanOut(host, this, type, payload.Copy(), options, cancellationToken).SendAsync());
        }

        var recipients = Resolve(target, type);
        if (target.IsGroup && options.Delivery == Delivery.Reliable)
        {
            recipients = Audience.Awaited(recipients, out var bystanders);
            foreach (var bystander in bystanders)
            {
                _ = SendAsync(bystander.ToTarget(), type, payload.Copy(), Audience.ForBystanders(options), CancellationToken.None).AsTask();
            }
        }

        return recipients.IsEmpty ? new(SkipsSender(target, type) ? SendResult.WithoutSender : SendResult.Empty)
            : target.MayIncludeSender && recipients.Any(static recipient => recipient.IsLocal)
                ? SendAlsoHereAsync(target, recipients, type, payload, options, cancellationToken)
                : target.IsAll ? BroadcastAsync(recipients, type, payload, options, cancellationToken)
            : SendAsync(recipients, type, payload, options, JudgeOf(target, type), ref measurement, cancellationToken);
    }

    private Func<SendResult, SendResult> JudgeOf(Target target, int type) => target.IsGroup && type >= MessageTypeNumber.Unregistered ? _excuse : Unchanged;

    private ValueTask<SendResult> SendToOthersAsync(
        Target target, ImmutableArray<Target.Recipient> others, int type, in MessagePayload payload, SendOptions options, CancellationToken token) =>
        target.IsAll && !others.IsEmpty ? BroadcastAsync(others, type, payload, options, token) : SendAsync(others, type, payload, options, token);

    /// <summary>
    /// Sends a checked message to recipients, and compresses it once for all. Unless the payload is too large for one frame, the message is queued when this
    /// method returns, so calls keep their order, and the caller may reuse the payload's memory.
    /// </summary>
    public ValueTask<SendResult> SendAsync(
        ImmutableArray<Target.Recipient> recipients, int type, in MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        CallMeasurement none = default;
        return recipients.IsEmpty ? new(SendResult.Empty)
            : recipients.Length == 1 ? SendAsync(recipients.ItemRef(0), type, payload, options, cancellationToken)
            : SendAsync(recipients, type, payload, options, Unchanged, ref none, cancellationToken);
    }

    /// <summary>The same for at least one recipient. It converts the result, and may take over the measurement.</summary>
    public ValueTask<TResult> SendAsync<TResult>(
        ImmutableArray<Target.Recipient> recipients,
        int type,
        in MessagePayload payload,
        SendOptions options,
        Func<SendResult, TResult> convert,
        ref CallMeasurement measurement,
        CancellationToken cancellationToken)
    {
        if (readers.Differ(recipients, payload))
        {
            return ConvertAsync(SendEachAsync(recipients, type, payload, options, cancellationToken), convert);
        }

        var content = readers.For(recipients.ItemRef(0), payload);
        content = options.MayCompress ? compression.CompressFor(recipients, content) : content;
        if (options.Delivery == Delivery.BestEffort || PartSender.IsLarge(content))
        {
            var sending = options.Delivery != Delivery.BestEffort ? SendLargeAsync(recipients, type, content, options, cancellationToken)
                : recipients.Length == 1 ? bestEffort.SendAsync(recipients.ItemRef(0), type, content, options, cancellationToken)
                : bestEffort.SendAsync(recipients, EncodeForAll(MessageMode.BestEffort, type, content, options, default), options, cancellationToken);
            return sending.IsCompletedSuccessfully ? new(convert(sending.Result)) : ConvertAsync(sending, convert);
        }

        var (call, now) = (new JointSend<TResult>(lanes.Callers, recipients.Length, convert), lanes.Now);
        Begin(call, recipients, Encode(MessageMode.Reliable, type, content, options.Headers, options.Timeout, default), options, now, cancellationToken);
        return new(call.WaitAsync(CallMeasurement.TakeOver(ref measurement, now), cancellationToken));

        static async ValueTask<TResult> ConvertAsync(ValueTask<SendResult> sending, Func<SendResult, TResult> convert) =>
            convert(await sending.ConfigureAwait(false));
    }

    private ValueTask<SendResult> SendEachAsync(
        ImmutableArray<Target.Recipient> recipients, int type, MessagePayload payload, SendOptions options, CancellationToken token) =>
        SendResult.JoinAsync(recipients.Select(recipient => SendAsync(recipient, type, payload, options, token)));

    private MessagePayload ContentFor(in Target.Recipient recipient, in MessagePayload payload, bool mayCompress) =>
        mayCompress ? compression.CompressFor(recipient.Member, readers.For(recipient, payload)) : readers.For(recipient, payload);

    private void Begin(JointSend call, ImmutableArray<Target.Recipient> to, in LaneMessage message, SendOptions options, long now, CancellationToken token)
    {
        SendPart? part = null;
        foreach (ref readonly var recipient in to.AsSpan())
        {
            part = call.PartAfter(part);
            if (recipient.IsPresent && lanes.Find(recipient) is { } peer)
            {
                peer.Send(part, message, options, now);
            }
            else
            {
                _ = call.FollowAsync(part, SendReliablyAsync(recipient, message, options, options.Timeout, token));
            }
        }
    }

    private ValueTask<SendResult> SendAsync(
        in Target.Recipient recipient, int type, in MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        var content = ContentFor(recipient, payload, options.MayCompress);
        return options.Delivery == Delivery.BestEffort ? bestEffort.SendAsync(recipient, type, content, options, cancellationToken)
            : PartSender.IsLarge(content) ? SendLargeAsync([recipient], type, content, options, cancellationToken)
            : SendReliablyAsync(
                recipient, Encode(MessageMode.Reliable, type, content, options.Headers, options.Timeout, default), options, options.Timeout, cancellationToken);
    }

    /// <summary>
    /// Sends a small message to one node without waiting for anything. Returns false when there is no room for it, and null when only
    /// <c>SendAsync</c> can send it.
    /// </summary>
    /// <param name="to">The node.</param>
    /// <param name="type">The type number.</param>
    /// <param name="payload">The content.</param>
    /// <param name="timeout">The timeout.</param>
    /// <param name="isObserved">Whether middleware, a span or a histogram must see the message, so that it must take the normal path.</param>
    public bool? TryPost(NodeId to, int type, in MessagePayload payload, TimeSpan timeout, bool isObserved)
    {
        var view = host.ViewFor(type);
        var recipient = Target.Recipient.Of(view, to).ResolveClient(host.Clients);
        if (to == view.Local.Id || !recipient.IsPresent || lanes.Find(recipient) is not { } peer)
        {
            return null;
        }

        if (isObserved || PartSender.IsLarge(payload) || !readers.Fits(payload, isOneFrame: true))
        {
            return peer.HasRoomToPost ? null : false;
        }

        MessageLimits.CheckPayload(payload, maxMessage);
        return compression.ShouldCompress(payload) || payload.Bundle is not null
            ? TryPost(peer, type, ContentFor(recipient, payload, mayCompress: true), timeout)
            : TryPost(peer, type, payload, timeout); // a separate call, so that the payload struct is not copied, which is slow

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
        return answer.Outcome == SendOutcome.Handled ? answer.Reply : throw answer.ToException(target, type, options.Timeout);
    }

    /// <summary>Gives a request to this node's own handler, and returns the reply. Throws for any other outcome.</summary>
    public async Task<MessagePayload> RequestHereAsync(int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken)
    {
        MessageLimits.Check(payload, options.Headers, options.Timeout, maxMessage);
        cancellationToken.ThrowIfCancellationRequested();
        var answer = await own.EndAsync(own.Begin(MessageMode.Request, type, payload, options.Headers, options.Timeout), cancellationToken)
            .ConfigureAwait(false);
        return answer.Outcome == SendOutcome.Handled ? answer.Reply : throw answer.ToException(host.Self, type, options.Timeout);
    }

    /// <summary>Sends a request to one node. Cancellation by the caller is passed on to the remote handler.</summary>
    public ValueTask<(NodeInstance Target, Answer Answer)> RequestAsync(
        NodeId to, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken)
    {
        MessageLimits.Check(payload, options.Headers, options.Timeout, maxMessage);
        cancellationToken.ThrowIfCancellationRequested();
        var view = host.ViewFor(type);
        if (to == view.Local.Id)
        {
            return new((view.Local.Instance, new Answer(SendOutcome.Unreachable, "a node does not send to itself")));
        }

        var recipient = Target.Recipient.Of(view, to).ResolveClient(host.Clients);
        if (!recipient.IsPresent && recipient.Refusal is { } refusal)
        {
            return new((recipient.Instance, refusal));
        }

        var content = ContentFor(recipient, payload, options.MayCompress);
        return PartSender.IsLarge(content)
            ? RequestLargeAsync(recipient, type, content, options, cancellationToken)
            : RequestAsync(
                recipient,
                type,
                Encode(MessageMode.Request, type, content, options.Headers, options.Timeout, default),
                options.Timeout,
                options.FailsFast,
                cancellationToken);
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
        return await RequestAsync(recipient, type, message, partsResult.TimeLeft, options.FailsFast, cancellationToken).ConfigureAwait(false);
    }

    private ValueTask<(NodeInstance Target, Answer Answer)> RequestAsync(
        in Target.Recipient recipient, int type, in LaneMessage message, TimeSpan timeout, bool failsFast, CancellationToken cancellationToken)
    {
        var isLibraryRequest = type is < MessageTypeNumber.FirstLibrary and not MessageTypeNumber.Publication;
        return lanes.Find(recipient) is { } peer
            ? peer.RequestAsync(
                message, new LaneRequest(peer) { Timeout = timeout, FailsFast = failsFast, IsLibraryRequest = isLibraryRequest }, cancellationToken)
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

    private async ValueTask<SendResult> SendAlsoHereAsync(
        Target target, ImmutableArray<Target.Recipient> recipients, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        var mode = options.Delivery == Delivery.Reliable ? MessageMode.Reliable : MessageMode.BestEffort;
        var position = 0;
        while (!recipients.ItemRef(position).IsLocal)
        {
            position++;
        }

        var here = own.Begin(mode, type, payload, options.Headers, options.Timeout);
        var others = await SendToOthersAsync(target, recipients.RemoveAt(position), type, payload, options, cancellationToken).ConfigureAwait(false);
        var answer = await own.EndAsync(here, cancellationToken).ConfigureAwait(false);
        return JudgeOf(target, type)(new(others.Targets.Insert(position, new TargetResult(host.Self, answer.Outcome, answer.Error))));
    }

    private async ValueTask<SendResult> BroadcastAsync(
        ImmutableArray<Target.Recipient> recipients, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        var result = options.Delivery == Delivery.BestEffort && !readers.Differ(recipients, payload)
            && await bestEffort.TryBroadcastAsync(type, readers.For(recipients[0], payload), options, cancellationToken).ConfigureAwait(false) is { } outcome
                ? new SendResult([.. recipients.Select(recipient => new TargetResult(recipient.Instance, outcome.Outcome, outcome.Error))])
                : JudgeOf(Target.All, type)(await SendAsync(recipients, type, payload, options, cancellationToken).ConfigureAwait(false));
        if (host.Hooks.Wants(typeof(BroadcastSent)))
        {
            host.Hooks.Publish(new BroadcastSent(type, payload.Size, result));
        }

        return result;
    }

    private ReadOnlyMemory<byte> EncodeForAll(MessageMode mode, int type, in MessagePayload payload, SendOptions options, PartList list) =>
        Envelope.EncodeBody(mode, type, PartSender.GetTail(payload, list), host.TimeProvider.GetUtcNow(), options.Headers, options.Timeout, list);

    /// <summary>Prepares a message. Headers are encoded here, outside any lock, because reading their dictionary can run user code.</summary>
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
    private async ValueTask<SendResult> SendLargeAsync(
        ImmutableArray<Target.Recipient> recipients, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        var list = Parts.CreatePartList(payload);
        var body = EncodeForAll(MessageMode.Reliable, type, payload, options, list);
        return new SendResult([.. await Task.WhenAll(recipients.Select(SendAsync)).ConfigureAwait(false)]);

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
}
