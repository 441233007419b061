using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>
/// Queues a publication for the subscriptions of this node, as a message for each one's handler. It runs on the thread that reads from the network, or on that
/// of the publisher, so the queue gets the publications in their order.
/// </summary>
internal sealed class TopicDelivery
{
    /// <summary>How rarely the cached <see cref="Publication.Head"/> is replaced. If topics alternate, a new one costs more than it saves.</summary>
    private const int ReadsPerHead = 16;

    private static readonly Answer InboxFull = Answer.Refused(TopicInbox.FullReason);

    private readonly INodeContext _host;
    private readonly MessagingService _messages;
    private readonly HandlerQueue _queue;
    private readonly LocalSubscriptions _local;
    private readonly ResolutionCache<string, Matches> _matches = new(StringComparer.Ordinal);
    private Publication.Head? _lastHead;
    private long _lastOwnId;
    private uint _turn;
    private uint _reads;

    public TopicDelivery(INodeContext host, MessagingService messages, LocalSubscriptions local, Func<NodeInstance, bool> isProxy)
    {
        _host = host;
        _messages = messages;
        _queue = messages.Queue;
        _local = local;
        Forwarded = new ProxyReceiver(host, isProxy, (in message, in publication, given) => DeliverOrAnswer(message, publication, given), messages.Stopped);

        var entry = new HandlerEntry(static (_, _) => default, TopicConsumer.InOrder) { Router = OnMessage };
        messages.Handlers.Add(TopicMessage.Publication, MessageVerb.Message, entry);
    }

    /// <summary>Receives the publications that proxies forward, if this node is a client.</summary>
    public ProxyReceiver Forwarded { get; }

    /// <summary>Whether a handler of the library, such as that of an inbox, may wait for room. It must take no other handler's slot meanwhile.</summary>
    private bool LetsHandlersWait => _messages.Limits is { LetsMessagesWait: true, HasSlotsPerHandler: true };

    /// <summary>Delivers a publication of this node. With best-effort delivery, the task completes as soon as the publication is queued.</summary>
    public async Task<Answer> DeliverOwnAsync(Publication publication, SendOptions options, CancellationToken cancellationToken)
    {
        var time = _host.TimeProvider;
        var answer = options.Delivery == Delivery.Reliable ? new LocalAnswerPath() : null;
        var arrival = new Arrival(answer is null ? MessageMode.BestEffort : MessageMode.Reliable, options.Timeout, time.GetInstant(), answer)
        {
            MayWait = answer is not null && !options.IsImpatient,
            Hops = options.HopsOfSend(),
        };
        publication = publication with { Payload = publication.Payload.Copy() }; // a context stays valid after the publisher has reused its memory
        var id = (ulong)Interlocked.Increment(ref _lastOwnId);
        if (Deliver(new RoutedMessage(_host.Self, id, time.GetUtcNow(), options.Headers ?? MessageLimits.EmptyHeaders, arrival), publication) is { } refusal)
        {
            return refusal;
        }

        try
        {
            return answer is null
                ? new Answer(SendOutcome.Sent)
                : await answer.Task.WaitAsync(options.Timeout, GuardedTimeProvider.Unwrap(time), cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return new Answer(SendOutcome.TimedOut, $"not handled within {options.Timeout}");
        }
    }

    /// <summary>
    /// Ends the delivery to a subscription that was removed. In a queue group, waiting publications go to another subscription of this node, or else back to
    /// the publisher. The task completes when its running calls have ended.
    /// </summary>
    public Task CloseAsync(TopicSubscription subscription)
    {
        var (pattern, group) = subscription.Interest;
        var ended = _queue.Close(subscription.Consumer, message => group is not null && TryEnqueueInGroup(group, message.Context, message.Arrival) is null);
        return _queue.WaitAsync(ended, $"the subscription to '{pattern}'");
    }

    private void OnMessage(in RoutedMessage message, in MessagePayload payload, MessageBatch? batch)
    {
        var refusal = Read(payload, out var publication);
        if (refusal is null && !_host.SpreadsMetadata)
        {
            batch?.HandOver();
            Forwarded.OnPublication(message, publication);
        }
        else
        {
            DeliverOrAnswer(message, publication, refusal, batch);
        }
    }

    private void DeliverOrAnswer(in RoutedMessage message, in Publication publication, Answer? given, MessageBatch? batch = null)
    {
        if ((given ?? Deliver(message, publication, batch)) is { } answer)
        {
            _queue.Reject(message.Sender, message.Id, message.Arrival, answer);
        }
    }

    private Answer? Read(in MessagePayload payload, out Publication publication)
    {
        publication = default;
        if (payload.Kind != PayloadKind.Bytes || !Publication.TryRead(payload.Encoded, _host.Self.Id, out publication, _lastHead))
        {
            return Answer.Refused("malformed publication");
        }

        if (_reads++ % ReadsPerHead == 0)
        {
            _ = Publication.Head.Of(publication, ref _lastHead);
        }

        return !_messages.Types.IsKnownCodec((int)publication.Payload.Kind) ? Answer.Refused(Refusal.UnknownCodec((int)publication.Payload.Kind)) : null;
    }

    /// <summary>Queues a publication. If no subscription gets it, returns the reason, and leaves the answer to the caller.</summary>
    private Answer? Deliver(in RoutedMessage message, in Publication publication, MessageBatch? batch = null)
    {
        var isForwarded = publication.Origin != default;
        var context = new MessageContext(_messages.Types)
        {
            Sender = isForwarded ? publication.Origin : message.Sender,
            Type = publication.Type,
            Verb = MessageVerb.Message,
            Id = message.Id,
            Created = message.Created,
            Delivery = message.Arrival.Answers is null ? Delivery.BestEffort : Delivery.Reliable,
            Headers = message.Headers,
            Payload = publication.Payload,
            Topic = publication.Topic,
            PublicationNumber = publication.Number,
            ValueType = publication.ValueType,
            Wait = message.Arrival.MayWait && LetsHandlersWait ? new CapacityWait(message.Arrival.Deadline, message.Arrival.Timeout) : default,
        };
        var ungrouped = publication.GroupsOnly ? [] : Match(publication.Topic).Ungrouped;
        var groups = publication.GroupRecipients;
        var soleConsumer = (ungrouped, groups) switch
        {
            ([var only], []) => only,
            ([], [var only]) when Match(publication.Topic).Groups.GetValueOrDefault(only.Group) is [{ IsClosed: false } worker] => worker,
            _ => null,
        };
        if (batch is not null && !isForwarded && soleConsumer?.Takes(context) == true)
        {
            batch.Add(soleConsumer, context, message.Arrival);
            return null;
        }

        batch?.HandOver();
        return (ungrouped, groups) switch
        {
            ([], []) => new Answer(SendOutcome.NoHandler, $"this node has no subscription to '{publication.Topic}'"),
            ([var only], []) => TryEnqueue(only, context, message.Arrival),
            ([], [var only]) => TryEnqueueInGroup(only.Group, context, message.Arrival),
            _ => TryEnqueueCopies(ungrouped, groups, context, message.Arrival),
        };
    }

    private Answer? TryEnqueue(TopicConsumer consumer, MessageContext context, in Arrival arrival) =>
        consumer.Takes(context) ? _queue.TryEnqueue(new InboundMessage(consumer, context, arrival)) : InboxFull;

    private Answer? TryEnqueueInGroup(string group, MessageContext context, in Arrival arrival)
    {
        while (ChooseInGroup(group, context) is { } consumer)
        {
            var refusal = TryEnqueue(consumer, context, arrival);
            if (refusal is null || !consumer.IsClosed)
            {
                return refusal;
            }
        }

        return NotInGroup(group, context);
    }

    /// <summary>Queues a publication for several subscriptions. If a queue group cannot take it, none gets it, so the publisher may try other nodes.</summary>
    private Answer? TryEnqueueCopies(TopicConsumer[] ungrouped, GroupRecipient[] groups, MessageContext context, Arrival arrival)
    {
        var consumers = groups.Length == 0 ? ungrouped : [.. ungrouped, .. new TopicConsumer[groups.Length]];
        for (var i = 0; i < groups.Length; i++)
        {
            if (ChooseInGroup(groups[i].Group, context) is not { } chosen)
            {
                return NotInGroup(groups[i].Group, context);
            }

            if (!chosen.HasRoom(context.HeldBytes, chosen.Unfinished))
            {
                return InboxFull;
            }

            consumers[ungrouped.Length + i] = chosen;
        }

        return _queue.TryEnqueueCopies(consumers, context, arrival, hasGroups: groups.Length > 0);
    }

    private static Answer NotInGroup(string group, MessageContext context) =>
        new(SendOutcome.NoHandler, $"this node has no subscription in queue group '{group}' for '{context.Topic}'");

    /// <summary>Chooses the subscriptions of a queue group in turn. An inbox that is full, or soon will be, is chosen only if all others are.</summary>
    private TopicConsumer? ChooseInGroup(string group, MessageContext context)
    {
        var candidates = Match(context.Topic!).Groups.GetValueOrDefault(group, []);
        var turn = candidates.Length > 1 ? Interlocked.Increment(ref _turn) : 0;
        TopicConsumer? fallback = null;
        for (var i = 0; i < candidates.Length; i++)
        {
            var candidate = candidates[(turn + i) % candidates.Length];
            if (candidate.IsClosed)
            {
                continue;
            }

            if (candidate.HasRoom(context.HeldBytes, candidate.Unfinished))
            {
                return candidate;
            }

            if (fallback is null || !fallback.HasRoom(context.HeldBytes))
            {
                fallback = candidate;
            }
        }

        return fallback;
    }

    private Matches Match(string topic)
    {
        var known = _matches.For(state: null, _local.Changes);
        if (known.TryGet(topic, out var matches))
        {
            return matches;
        }

        var found = _local.Match(topic);
        var groups = found.Where(static one => one.Interest.Group is not null).GroupBy(static one => one.Interest.Group!, StringComparer.Ordinal);
        matches = new Matches(
            [.. found.Where(static one => one.Interest.Group is null).Select(static one => one.Consumer).Distinct()],
            groups.ToDictionary(static group => group.Key, static group => group.Select(static one => one.Consumer).ToArray(), StringComparer.Ordinal));
        return known.Add(topic, matches, found.Count);
    }

    private sealed record Matches(TopicConsumer[] Ungrouped, Dictionary<string, TopicConsumer[]> Groups);
}
