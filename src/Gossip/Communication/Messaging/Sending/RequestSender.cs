using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>Sends a request to one node. The parts of all large payloads are such requests.</summary>
internal sealed class RequestSender(
    INodeContext host, SiloDirectory silos, LaneTable lanes, MessageEncoder encoder, LocalDelivery own, SizeLimit maxMessage)
{
    /// <summary>A request never waits for one of the <see cref="FlowLimits.PendingCalls"/>.</summary>
    private const QueueFullMode WhenFull = QueueFullMode.Fail;

    public PartSender Parts => LazyInitializer.EnsureInitialized(
        ref field,
        () => new PartSender((to, type, part, options, token) => RequestAsync(to, type, part, options, token).AsTask(), host.TimeProvider));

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
        var answer = await own.RequestAsync(type, payload, options, cancellationToken).ConfigureAwait(false);
        return answer.Outcome == SendOutcome.Handled ? answer.Reply : throw answer.ToException(host.Self, type, options.Timeout);
    }

    /// <summary>Sends a request to one node. Cancellation by the caller is passed on to the remote handler.</summary>
    public ValueTask<(NodeInstance Target, Answer Answer)> RequestAsync(
        NodeId to, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken)
    {
        MessageLimits.Check(payload, options.Headers, options.Timeout, maxMessage);
        cancellationToken.ThrowIfCancellationRequested();
        var routing = silos.RoutingFor(type);
        if (to == routing.View.Local.Id)
        {
            return new((routing.View.Local.Instance, new Answer(SendOutcome.Unreachable, "a node does not send to itself")));
        }

        var recipient = Target.Recipient.Of(routing, to).ResolveClient(host.Clients);
        if (!recipient.IsPresent && recipient.Refusal is { } refusal)
        {
            return new((recipient.Instance, refusal));
        }

        var content = encoder.ContentFor([recipient], payload, options.MayCompress);
        return PartSender.IsLarge(content)
            ? RequestLargeAsync(recipient, type, content, options, cancellationToken)
            : RequestAsync(
                recipient,
                type,
                encoder.EncodeRequest(type, content, options, options.Timeout, list: default),
                options.Timeout,
                options,
                cancellationToken);
    }

    private async ValueTask<(NodeInstance Target, Answer Answer)> RequestLargeAsync(
        Target.Recipient recipient, int type, MessagePayload content, RequestOptions options, CancellationToken cancellationToken)
    {
        var ofParts = new SendOptions { Timeout = options.Timeout, WhenFull = WhenFull, WaitsForSilentSilos = options.WaitsForSilentSilos };
        var partsResult = await SendPartsAsync(recipient, type, Parts.CreatePartList(content), content, ofParts, cancellationToken).ConfigureAwait(false);
        if (partsResult.Failure is { } failure)
        {
            return (recipient.Instance, failure);
        }

        var message = encoder.EncodeRequest(type, content, options, partsResult.TimeLeft, partsResult.Parts);
        return await RequestAsync(recipient, type, message, partsResult.TimeLeft, options, cancellationToken).ConfigureAwait(false);
    }

    private ValueTask<(NodeInstance Target, Answer Answer)> RequestAsync(
        in Target.Recipient recipient, int type, in LaneMessage message, TimeSpan timeout, RequestOptions options, CancellationToken cancellationToken)
    {
        var isLibraryRequest = type is < MessageTypeNumber.FirstLibrary and not MessageTypeNumber.Publication;
        if (lanes.Find(recipient) is not { } peer)
        {
            return new((recipient.Instance, Answer.NoLane));
        }

        var request = new LaneRequest(peer)
        {
            Kind = new(type, options.Topic),
            Timeout = timeout,
            FailsFast = options.FailsFast,
            EndsAtSilence = !options.WaitsForSilentSilos,
            MovesOn = options.MovesOn,
            IsLibraryRequest = isLibraryRequest,
            Scheduled = lanes.Scheduled.OfCaller,
        };
        peer.Begin(request, message, WhenFull, lanes.Now);
        return request.WaitAsync(cancellationToken);
    }

    /// <summary>Sends an idempotent request to one node, and retries until it is answered or times out, even across restarts of that node.</summary>
    public async Task<(NodeInstance Target, Answer Answer)> RequestWithRetryAsync(
        NodeId to, int type, MessagePayload payload, RequestOptions options, CancellationToken cancellationToken)
    {
        var start = host.TimeProvider.GetInstant();
        for (var (attempts, remaining) = (1, options.Timeout); ; attempts++)
        {
            var (target, answer) = await RequestAsync(to, type, payload, options with { Timeout = remaining }, cancellationToken).ConfigureAwait(false);
            var delay = RetrySchedule.AfterFailure(attempts);
            remaining = options.Timeout - host.TimeProvider.Since(start) - delay;
            var mayPass = answer.Outcome is SendOutcome.Refused or SendOutcome.Unreachable or SendOutcome.Left;
            var wouldRepeat = answer.Reason is FailureReason.UnknownEncoding or FailureReason.SilentSilo || to == host.Self.Id;
            if (!mayPass || wouldRepeat || remaining <= TimeSpan.Zero)
            {
                return (target, answer);
            }

            await Task.Delay(delay, host.TimeProvider, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Sends the parts of a payload that is too large for one frame, but not its tail. Returns the remaining timeout, and the failure if there was one.
    /// </summary>
    public async ValueTask<(PartList Parts, TimeSpan TimeLeft, Answer? Failure)> SendPartsAsync(
        Target.Recipient to, int type, PartList list, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        var timeout = options.Timeout;
        using var hold = new MemoryLease(lanes.Find(to), new(type), payload.Size + PartSender.BytesInFlight, options.WhenFull);
        if (hold.Refusal is { } refusal)
        {
            return (list, timeout, refusal);
        }

        var start = host.TimeProvider.GetInstant();
        var limits = new RequestOptions { Timeout = timeout, WaitsForSilentSilos = options.WaitsForSilentSilos };
        var failure = await Parts.SendAsync(to.Instance, list, payload.Encoded, limits, cancellationToken).ConfigureAwait(false);
        var remaining = timeout - host.TimeProvider.Since(start);
        return (list, remaining, failure
            ?? (remaining <= TimeSpan.Zero ? new Answer(SendOutcome.TimedOut, $"not all parts of the large payload arrived within {timeout}") : null));
    }
}
