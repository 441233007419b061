using System.Runtime.CompilerServices;
using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>Queues a request to a topic for one handler: one of this node, or one of a client that subscribes through this member.</summary>
internal sealed class TopicRequestDelivery
{
    private static readonly Answer NoHandler = new(SendOutcome.NoHandler, "this node answers no requests to the topic");

    private readonly INodeContext _host;
    private readonly MessagingService _messages;
    private readonly LocalSubscriptions _local;
    private readonly ResolutionCache<string, TopicConsumer[]> _matches = new(StringComparer.Ordinal);
    private readonly TopicRoundRobin _roundRobin = new();
    private readonly ConditionalWeakTable<MessageContext, Forwarding> _forwardings = []; // a handler gets nothing but the context
    private readonly ConditionalWeakTable<TopicConsumer, HandlerEntry> _forwarders = []; // so that a slow client holds up no other
    private long _lastOwnId;

    public TopicRequestDelivery(INodeContext host, MessagingService messages, LocalSubscriptions local)
    {
        _host = host;
        _messages = messages;
        _local = local;
        var entry = new HandlerEntry(static (_, _) => default, TopicConsumer.InOrder) { Router = OnRequest };
        messages.Handlers.Add(TopicMessage.Publication, MessageVerb.Request, entry);
    }

    /// <summary>Gives a request of this node to one of its handlers.</summary>
    public async Task<Answer> RequestOwnAsync(Publication request, RequestOptions options, CancellationToken cancellationToken)
    {
        var time = _host.TimeProvider;
        var answer = new LocalAnswerPath();
        var cancellation = new CancellationTokenSource(); // not disposed, because the handler may outlive this call
        var arrival = new Arrival(MessageMode.Request, options.Timeout, time.GetInstant(), answer, cancellation)
        {
            MayWait = !options.MovesOn,
            Hops = HandlerCall.HopsOfSend,
        };
        request = request with { Payload = request.Payload.Copy() }; // a context stays valid after the caller has reused its memory
        var id = (ulong)Interlocked.Increment(ref _lastOwnId);
        return TryEnqueue(new RoutedMessage(_host.Self, id, time.GetUtcNow(), options.Headers ?? MessageLimits.EmptyHeaders, arrival), request)
            ?? await _messages.Own.WaitAsync(answer, cancellation, options.Timeout, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Ends the delivery to a handler that was removed. Its waiting requests go to another handler, or else back to the requester.</summary>
    public Task CloseAsync(TopicSubscription subscription)
    {
        var ended = _messages.Queue.Close(subscription.Consumer, message => TryEnqueue(message.Context, message.Arrival) is null);
        return _messages.Queue.WaitAsync(ended, $"the subscription to '{subscription.Interest.Pattern}'");
    }

    private void OnRequest(in RoutedMessage message, in MessagePayload payload, MessageBatch? batch)
    {
        batch?.HandOver();
        if (TryReadAndEnqueue(message, payload) is { } answer)
        {
            _messages.Queue.Reject(message.Sender, message.Id, message.Arrival, answer);
        }
    }

    private Answer? TryReadAndEnqueue(in RoutedMessage message, in MessagePayload payload)
    {
        if (payload.Kind != PayloadKind.Bytes || !Publication.TryRead(payload.Encoded, _host.Self.Id, out var request))
        {
            return Answer.Refused("malformed request to a topic");
        }

        var codec = (int)request.Payload.Kind;
        return _messages.Types.IsKnownCodec(codec) ? TryEnqueue(message, request) : Answer.Refused(Refusal.UnknownCodec(codec));
    }

    private Answer? TryEnqueue(in RoutedMessage message, in Publication request) => TryEnqueue(
        new MessageContext(_messages.Types)
        {
            Sender = request.Origin == default || _host.SpreadsMetadata ? message.Sender : request.Origin, // only clients get forwarded requests
            Type = request.Type,
            Verb = MessageVerb.Request,
            Id = message.Id,
            Created = message.Created,
            Delivery = Delivery.Reliable,
            Headers = message.Headers,
            Payload = request.Payload,
            Topic = request.Topic,
            ValueType = request.ValueType,
        },
        message.Arrival);

    /// <summary>Queues a request for the next handler that has room. If none takes it, returns the reason, and leaves the answer to the caller.</summary>
    private Answer? TryEnqueue(MessageContext request, in Arrival arrival)
    {
        var consumers = NextOrder(request.Topic!);
        var refusal = NoHandler;
        foreach (var consumer in consumers)
        {
            var attempt = arrival with { MayWait = arrival.MayWait && consumer == consumers[^1] };
            var message = consumer is ForwardingConsumer first ? ForClients(request, attempt, first, consumers) : new(consumer, request, attempt);
            if (_messages.Queue.TryEnqueue(message) is not { } reason)
            {
                return null;
            }

            if (!message.Handler.IsClosed)
            {
                refusal = reason;
            }
        }

        return refusal;
    }

    /// <summary>Gets the handlers of a topic in round-robin order. Clients that are not connected come last.</summary>
    private TopicConsumer[] NextOrder(string topic)
    {
        var known = _matches.For(state: null, _local.Changes);
        if (!known.TryGet(topic, out var all))
        {
            all =
            [
                .. _local.Match(TopicRequests.Announced(topic))
                    .Where(static one => one is { Interest.Group: TopicRequests.Group, Consumer: RequestConsumer or ForwardingConsumer })
                    .Select(static one => one.Consumer),
            ];
            known.Add(topic, all, all.Length);
        }

        if (all.Length < 2)
        {
            return all;
        }

        var first = (int)((uint)_roundRobin.Next(topic) % all.Length);
        return [.. all[first..].Concat(all[..first]).OrderBy(one => one is ForwardingConsumer { Client: var to } && _host.Clients.Find(to.Id) != to)];
    }

    /// <summary>Wraps a request as a message of the library, so that only the client's middleware and metrics see it.</summary>
    private InboundMessage ForClients(MessageContext request, in Arrival arrival, ForwardingConsumer first, TopicConsumer[] consumers)
    {
        var body = new Publication(request.Topic!, request.Type, request.Payload, GroupsOnly: false, [])
        {
            Origin = request.Sender,
            ValueType = request.ValueType,
        };
        var context = new MessageContext(_messages.Types)
        {
            Sender = request.Sender,
            Type = TopicMessage.Publication,
            Verb = MessageVerb.Request,
            Id = request.Id,
            Created = request.Created,
            Delivery = Delivery.Reliable,
            Headers = request.Headers,
            Payload = request.Payload,
        };
        _forwardings.Add(context, new Forwarding(body, [first, .. consumers], arrival.Deadline));
        var forwarder = _forwarders.GetValue(first, _ => new HandlerEntry(ForwardAsync, TopicConsumer.InOrder) { OrdersOnlyStart = true, OnlyForwards = true });
        forwarder.IsLimitedByClient = _messages.Sender.TimeToWaitAt(first.Client, arrival.Deadline) > TimeSpan.Zero;
        return new InboundMessage(forwarder, context, arrival);
    }

    /// <summary>Asks the clients in turn, until a client's handler may have begun the request.</summary>
    private async ValueTask<MessagePayload> ForwardAsync(MessageContext context, CancellationToken cancellationToken)
    {
        _forwardings.TryGetValue(context, out var forwarding);
        var (body, consumers, deadline) = forwarding!;
        var result = consumers.Any(static consumer => consumer is RequestConsumer) ? Answer.Refused(Refusal.ClientUnreachable) : NoHandler;
        foreach (var path in consumers.OfType<ForwardingConsumer>().Select(static consumer => consumer.Path).Distinct())
        {
            var timeout = TimeSpan.Max(TimeSpan.FromTicks(1), deadline - _host.TimeProvider.GetInstant());
            var options = new RequestOptions { Headers = context.Headers, Timeout = timeout, FailsFast = true, Topic = body.Topic };
            var payload = body.ToPayload();
            var (_, answer) = await path.RequestAsync(payload, options, cancellationToken).ConfigureAwait(false);
            result = answer.Outcome switch
            {
                SendOutcome.NoHandler => result,
                SendOutcome.Unreachable => Answer.Refused(Refusal.ClientUnreachable),
                SendOutcome.Left => Answer.Refused(Refusal.ClientLeft),
                _ => answer,
            };
            if (!TopicRequests.IsNotBegun(answer))
            {
                break;
            }
        }

        return result.Outcome == SendOutcome.Handled ? result.Reply : throw new AnswerException(result);
    }

    private sealed record Forwarding(Publication Body, TopicConsumer[] Consumers, Instant Deadline);
}
