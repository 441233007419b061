using System.Collections.Immutable;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>Sends a message to given nodes with the requested guarantee. <see cref="TargetSender"/> chooses the nodes of a target.</summary>
internal sealed class MessageSender(
    INodeContext host,
    SiloDirectory silos,
    LaneTable lanes,
    PayloadCompression compression,
    MessageEncoder encoder,
    RequestSender requests,
    BestEffortSender bestEffort,
    LocalDelivery own,
    SizeLimit maxMessage)
{
    public static readonly Func<SendResult, SendResult> Unchanged = static result => result;

    private readonly RecipientCache _targets = new(host);
    private readonly RecipientCache _libraryTargets = new(host); // they have another routing snapshot


    public RequestSender Requests => requests;

    /// <inheritdoc cref="ClusterViewExtensions.RoutingFor"/>
    public RoutingSnapshot RoutingFor(int type) => silos.RoutingFor(type);

    /// <summary>Prevents an empty result while Orleans' membership cannot be read. Such a result would say that no silo matches the target.</summary>
    public void ThrowIfSilosAreUnknown(Target target, int type)
    {
        if (silos.MembershipFailure is not { } cause || silos.Routing.HasSilos)
        {
            return;
        }

        if (MessageTypeNumber.IsApplication(type) && !target.IsSingleNode)
        {
            throw new MemberUnreachableException(cause);
        }
    }

    /// <summary>Gets the recipients of a target. A tag or filter is evaluated once for each view.</summary>
    public ImmutableArray<Target.Recipient> Resolve(Target target, int type) =>
        target.Resolve(host, RoutingFor(type), MessageTypeNumber.IsApplication(type) ? _targets : _libraryTargets);

    /// <summary>Whether a target without recipients matches this node.</summary>
    public bool SkipsSender(Target target, int type) => Resolve(target.IncludingSelf().Candidates, type).Any(static recipient => recipient.IsLocal);

    /// <summary>Gets the time until a deadline, if messages to a client wait for room there. Otherwise zero.</summary>
    public TimeSpan TimeToWaitAt(NodeInstance client, Instant deadline)
    {
        var peer = lanes.Find(Target.Recipient.InView(host.View, client.Id).ResolveClient(host.Clients));
        return peer is { Lane.Engine.LetsMessagesWait: true } ? deadline - lanes.Now : TimeSpan.Zero;
    }

    /// <summary>Throws if a message exceeds a limit, or its call is already cancelled.</summary>
    public void Check(in MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        MessageLimits.Check(payload, options.Headers, options.Timeout, options.Delivery == Delivery.Reliable ? maxMessage : null);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Sends a message to one node. Bad input throws at once, not through the returned task.</summary>
    public ValueTask<SendResult> SendAsync(NodeId id, int type, in MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        Check(payload, options, cancellationToken);
        CallMeasurement none = default;
        return SendToNodeAsync(id, type, payload, options, ref none, cancellationToken);
    }

    /// <summary>Sends a checked message to one node, and may take over its measurement.</summary>
    public ValueTask<SendResult> SendToNodeAsync(
        NodeId id, int type, in MessagePayload payload, SendOptions options, ref CallMeasurement measurement, CancellationToken cancellationToken)
    {
        var routing = RoutingFor(type);
        if (id == routing.View.Local.Id)
        {
            return new(SendResult.WithoutSender);
        }

        var recipient = Target.Recipient.Of(routing, id).ResolveClient(host.Clients);
        return SendToRecipientsAsync([recipient], type, payload, options, Unchanged, ref measurement, cancellationToken);
    }

    /// <summary>
    /// Sends a checked message to at least one recipient, and compresses it once for all. Unless the payload is too large for one frame, the message is
    /// queued when this method returns, so calls keep their order, and the caller may reuse the payload's memory.
    /// </summary>
    public ValueTask<SendResult> SendToRecipientsAsync(
        ReadOnlySpan<Target.Recipient> to, int type, in MessagePayload payload, SendOptions options, CancellationToken token)
    {
        CallMeasurement none = default;
        return SendToRecipientsAsync(to, type, payload, options, Unchanged, ref none, token);
    }

    /// <summary>Like the other overload, but converts the result, and may take over the measurement.</summary>
    public ValueTask<TResult> SendToRecipientsAsync<TResult>(
        ReadOnlySpan<Target.Recipient> to,
        int type,
        in MessagePayload payload,
        SendOptions options,
        Func<SendResult, TResult> convert,
        ref CallMeasurement measurement,
        CancellationToken cancellationToken)
    {
        if (options.Delivery == Delivery.BestEffort && to is [{ IsLocal: false }]) // it mostly ends at once, and then allocates nothing
        {
            var sending = bestEffort.SendAsync(to[0], type, encoder.ContentFor(to, payload, options.MayCompress), options, cancellationToken);
            return sending.IsCompletedSuccessfully ? new(convert(sending.Result)) : ConvertAsync(sending, convert);
        }

        var fanOut = new FanOut<TResult>(lanes.Callers, to.Length, convert) { Scheduled = lanes.Scheduled.OfCaller };
        var now = lanes.Now;
        var call = fanOut.First;
        for (var i = 0; i < to.Length; i++, call = call.Next!)
        {
            if (to[i].IsLocal)
            {
                own.Begin(call, type, payload, options, now); // first, so that no other node's reaction to the message overtakes it
            }
        }

        BeginOthers(fanOut.First, to, type, payload, options, now, cancellationToken);
        return new(fanOut.WaitAsync(CallMeasurement.TakeOver(ref measurement, now), cancellationToken));

        static async ValueTask<TResult> ConvertAsync(ValueTask<SendResult> sending, Func<SendResult, TResult> convert) =>
            convert(await sending.ConfigureAwait(false));
    }

    /// <summary>Begins the calls of a fan-out that go to other nodes. They share the content.</summary>
    private void BeginOthers(
        TargetCall call, ReadOnlySpan<Target.Recipient> to, int type, in MessagePayload payload, SendOptions options, Instant now, CancellationToken token)
    {
        var isReliable = options.Delivery == Delivery.Reliable;

        // These are prepared for the first recipient. They stay locals, because the structs are large.
        var isPrepared = false;
        MessagePayload content = default;
        PartList parts = default;
        LaneMessage message = default;
        for (var i = 0; i < to.Length; i++, call = call.Next!)
        {
            ref readonly var recipient = ref to[i];
            if (recipient.IsLocal)
            {
                continue;
            }

            if (!isPrepared)
            {
                content = encoder.ContentFor(to[i..], payload, options.MayCompress);
                parts = PartSender.IsLarge(content) ? requests.Parts.CreatePartList(content) : default;
                message = isReliable ? encoder.EncodeReliable(type, content, options, parts) : default;
                isPrepared = true;
                if (compression.ShouldCompress(payload))
                {
                    now = lanes.Now; // the timeout does not include compression
                }
            }

            if (isReliable && parts.IsEmpty)
            {
                call.Kind = new(type, options.Topic);
                Begin(call, recipient, message, options, now);
            }
            else
            {
                _ = call.FollowAsync(isReliable
                    ? SendLargeAsync(recipient, type, parts, content, message, options, token)
                    : bestEffort.SendAsync(recipient, type, content, options, token));
            }
        }
    }

    private void Begin(TargetCall call, in Target.Recipient to, in LaneMessage message, SendOptions options, Instant now)
    {
        if (to.IsPresent && lanes.Find(to) is { } peer)
        {
            call.Begin(peer, message, options, now);
        }
        else
        {
            _ = call.FollowAsync(new((to.Refusal ?? Answer.NoLane).ToResult(to.Instance)));
        }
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
        var routing = RoutingFor(type);
        var recipient = Target.Recipient.InView(routing.View, to).ResolveClient(host.Clients);
        if (to == routing.View.Local.Id || !recipient.IsPresent || lanes.Find(recipient) is not { } peer)
        {
            return null;
        }

        if (isObserved || PartSender.IsLarge(payload))
        {
            return peer.HasRoomToPost ? null : false;
        }

        MessageLimits.CheckPayload(payload, maxMessage);
        return compression.ShouldCompress(payload) || payload.Bundle is not null
            ? TryPost(peer, type, encoder.ContentFor([recipient], payload, mayCompress: true), timeout)
            : TryPost(peer, type, payload, timeout); // a separate call, so that the payload struct is not copied, which is slow

        static bool TryPost(LanePeer peer, int type, in MessagePayload payload, TimeSpan timeout) =>
            peer.TryPost(new LaneMessage(MessageMode.Reliable, type, payload, timeout), timeout);
    }

    /// <summary>Sends the parts of a payload that is too large for one frame, and then the message itself, which carries the payload's tail.</summary>
    private async ValueTask<SendResult> SendLargeAsync(
        Target.Recipient to, int type, PartList parts, MessagePayload payload, LaneMessage message, SendOptions options, CancellationToken token)
    {
        if (to.Refusal is { } refusal)
        {
            return refusal.ToResult(to.Instance);
        }

        var partsResult = await requests.SendPartsAsync(to, type, parts, payload, options, token).ConfigureAwait(false);
        if (partsResult.Failure is { } failure)
        {
            return failure.ToResult(to.Instance);
        }

        var tail = new FanOut<SendResult>(lanes.Callers, targets: 1, Unchanged);
        tail.First.Kind = new(type);
        Begin(tail.First, to, message, options with { Timeout = partsResult.TimeLeft }, lanes.Now);
        return await tail.WaitAsync(measurement: default, token).ConfigureAwait(false);
    }
}
