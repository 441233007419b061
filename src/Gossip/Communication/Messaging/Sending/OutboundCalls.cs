using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Starts the application's messages and requests on their <see cref="OutboundPath{TOptions, TResult}"/>.</summary>
internal sealed class OutboundCalls(MessagingService messaging, INodeContext host)
{
    private static readonly SendOptions PostOptions = new() { WhenFull = QueueFullMode.Fail, IsPosted = true };

    private readonly OutboundPipeline _outbound = messaging.Outbound;
    private readonly MessageSender _sender = messaging.Sender;
    private readonly MessagingInstruments _instruments = messaging.Instruments;
    private readonly SendPath _sends = new(messaging);
    private readonly RequestPath _requests = new(messaging);
    private bool _hasLoggedSkip;

    private FailoverSender AnySilo => field ??= new(host, _sender, _sends, this);

    private LeaderCalls Leaders => field ??= new(host, messaging, _sends, this);

    public ValueTask<SendResult> SendCoreAsync(
        Target target, int type, MessagePayload payload, SendOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(target);
        messaging.ThrowIfStopping();
        var call = new OutboundCall<SendOptions>(target, Topic: null, type, payload, messaging.Hosted.WithDefaults(type, options));
        return target switch
        {
            LoadBalancedTarget when MayMoveOn(target, type) => AnySilo.SendAsync(call, cancellationToken),
            LeaderTarget leader => Leaders.SendAsync(leader, call, cancellationToken),
            _ => _sends.RunAsync(call, cancellationToken),
        };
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

        return _requests.RunAsync(new(to, Topic: null, type, payload, messaging.Hosted.WithDefaults(type, options)), cancellationToken).AsTask();
    }

    /// <summary>
    /// Queues a message without waiting. Returns false when the queue is full. Returns null when the message must go through <c>SendAsync</c>, because of
    /// middleware, tracing, the caller's context, its size or its target, or because the metrics take it as a sample.
    /// </summary>
    public bool? TryPostDirect(NodeId to, int type, in MessagePayload payload)
    {
        messaging.ThrowIfStopping();
        var series = _instruments.Find(MessageOperation.Send, type, topic: null);
        var isMeasured = GossipTracing.HasListeners || series is { IsSampleDue: true };
        var isObserved = !_outbound.IsEmpty || isMeasured || messaging.Hosted.AddsHeaders(type);
        var isPosted = _sender.TryPost(to, type, payload, messaging.Hosted.WithDefaults(type, (SendOptions?)null).Timeout, isObserved);
        if (isPosted == true)
        {
            series?.CountCall();
        }

        return isPosted;
    }

    public bool TryPost(NodeId to, int type, MessagePayload payload) => TryPostDirect(to, type, payload) ?? PostViaSend(to, type, payload);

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

    /// <summary>Sends a request to one of the members of a target.</summary>
    public Task<MessagePayload> RequestAnyAsync(Target target, int type, MessagePayload payload, RequestOptions? options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(target);
        return target switch
        {
            { IsSingleNode: true } => RequestCoreAsync(target, type, payload, options, cancellationToken),
            SingleSilo silo => RequestCoreAsync(NodeOf(silo, type), type, payload, options, cancellationToken),
            LeaderTarget leader => Leaders.RequestAsync(leader, type, payload, messaging.Hosted.WithDefaults(type, options), cancellationToken),
            _ when MayMoveOn(target, type) => AnySilo.RequestAsync(target, type, payload, messaging.Hosted.WithDefaults(type, options), cancellationToken),
            _ => RequestCoreAsync(ChooseOne(target, type).ToTarget(), type, payload, options, cancellationToken),
        };
    }

    public Target.Recipient ChooseOne(Target target, int type)
    {
        messaging.ThrowIfStopping();
        _sender.ThrowIfSilosAreUnknown(target, type);
        if (_sender.Resolve(Target.Random(target), type) is [{ Instance.Id.IsNone: false } chosen])
        {
            return chosen;
        }

        if (_sender.SkipsSender(target, type))
        {
            throw new MemberUnreachableException($"No other member matches the target of the request: {SendResult.OnlySender}.");
        }

        var cause = target.SelectorDescription?.Explain(_sender.RoutingFor(type)) ?? "Check the members' tags and states.";
        throw new MemberUnreachableException($"No other member matches the target of the request. {cause}");
    }

    public IAsyncEnumerable<GatheredReply<TReply>> GatherAsync<TReply>(
        Target target, int type, MessagePayload payload, Func<MessagePayload, TReply> decode, RequestOptions? options, CancellationToken cancellationToken) =>
        target is LeaderTarget leader
            ? Leaders.GatherAsync(leader, type, payload, decode, messaging.Hosted.WithDefaults(type, options), cancellationToken)
            : AskEachAsync(target, type, payload, decode, options, cancellationToken);

    private async IAsyncEnumerable<GatheredReply<TReply>> AskEachAsync<TReply>(
        Target target,
        int type,
        MessagePayload payload,
        Func<MessagePayload, TReply> decode,
        RequestOptions? options,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        messaging.ThrowIfStopping();
        _sender.ThrowIfSilosAreUnknown(target, type);
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var recipients = target.IsGroup ? GroupDeliveryRule.Awaited(_sender.Resolve(target, type), out _) : _sender.Resolve(target, type);
        var requests = recipients.Select(recipient => AskAsync(recipient, linkedSource.Token)).ToArray();
        if (requests.Length == 0)
        {
            WarnIfSenderIsSkipped(target, type);
        }

        try
        {
            var ignored = 0;
            await foreach (var completed in Task.WhenEach(requests).WithCancellation(cancellationToken).ConfigureAwait(false))
            {
                var reply = await completed.ConfigureAwait(false);
                var isIgnored = target.IsGroup && IsForSilos(type) && IsIgnoredFailure(reply.Target, reply.Error, recipients);
                if (isIgnored)
                {
                    ignored++;
                }

                if (!isIgnored || ignored == requests.Length) // an empty sequence would say that no silo matches
                {
                    yield return reply;
                }
            }
        }
        finally
        {
            await linkedSource.CancelAsync().ConfigureAwait(false);
        }

        async Task<GatheredReply<TReply>> AskAsync(Target.Recipient recipient, CancellationToken token)
        {
            if (recipient is { Undiscovered: not null, Refusal: { } refusal })
            {
                return new GatheredReply<TReply>(recipient.Instance, refusal.ToException(recipient.Instance, type, timeout: default));
            }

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

    /// <summary>Logs the reason once, because an empty sequence of replies has no place for it.</summary>
    private void WarnIfSenderIsSkipped(Target target, int type)
    {
        if (type >= MessageTypeNumber.FirstUser && !_hasLoggedSkip && _sender.SkipsSender(target, type))
        {
            _hasLoggedSkip = true;
            var name = MessageTypeNames.Describe(type);
            host.Logger.SenderSkipped(name);
        }
    }

    private Target NodeOf(SingleSilo silo, int type)
    {
        messaging.ThrowIfStopping();
        _sender.ThrowIfSilosAreUnknown(silo, type);
        var recipient = _sender.Resolve(silo, type)[0];
        return recipient.IsPresent ? recipient.ToTarget() : throw new MemberUnreachableException(recipient.Instance, recipient.Refusal?.Error);
    }

    private bool MayMoveOn(Target target, int type) => target is LoadBalancedTarget { MovesOnFromAnyMember: true } || IsForSilos(type);

    private bool IsForSilos(int type) => MessageTypeNumber.IsApplication(type) && messaging.Silos.Routing.HasSilos;

    private bool IsIgnoredFailure(NodeInstance target, GossipException? error, ImmutableArray<Target.Recipient> recipients)
    {
        var routing = messaging.Silos.Routing;
        if (error is MemberUnreachableException && GroupDeliveryRule.WasDeadBefore(target, recipients, routing))
        {
            return true;
        }

        return error is RequestRefusedException or MemberUnreachableException or RequestTimeoutException
            && GroupDeliveryRule.IsIgnoredFailure(routing.StateOf(target), SendOutcome.Refused, ReasonOf(error));
    }

    private static FailureReason ReasonOf(GossipException error) => error is RequestRefusedException refused ? refused.Reason : FailureReason.Other;
}
