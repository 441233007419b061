using System.Collections.Immutable;
using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Topics;

namespace Gossip;

/// <summary>
/// Publishes to topics and subscribes to them, without a broker. Each member knows the subscriptions of the others, and sends publications directly
/// to the subscribers. Thread-safe.
/// </summary>
/// <remarks>
/// Subscriptions end when their node stops. They survive lost connections, partitions and restarts of other nodes: a member that lacks the subscriptions
/// fetches them automatically.
/// </remarks>
/// <example>
/// <code>
/// await using var orders = await node.Topics.SubscribeAsync("orders.*.created", (message, token) =&gt; Bill(message.Topic, message.ReadText()));
/// await other.Topics.PublishAsync("orders.eu.created", 130, MessagePayload.FromText("tea"));
/// </code>
/// </example>
public sealed class GossipTopics
{
    /// <summary>
    /// The maximum number of distinct subscriptions on one node: 1024. Subscriptions with the same pattern and queue group count as one. Their total
    /// encoded size is also limited, to 64 KiB.
    /// </summary>
    public const int MaxSubscriptions = TopicLimits.MaxSubscriptions;

    private readonly INodeContext _host;
    private readonly MessageTypeRegistry _types;
    private readonly MessagingOptions _options;
    private readonly Action _throwIfStopping;
    private readonly LocalSubscriptions _local = new();
    private readonly InterestTracker _tracker;
    private readonly InterestAnnouncer _announcer;
    private readonly ClientSubscriptions _clientSubscriptions;
    private readonly LocalPublications _localPublications;
    private readonly TopicPublisher _publisher;
    private readonly OutboundPipeline _outbound;
    private readonly CancellationToken _stopped;

    internal GossipTopics(GossipMessaging messages, TopicParts parts)
    {
        (_host, _types, _options, _throwIfStopping, _stopped) = (parts.Host, parts.Types, parts.Options, parts.ThrowIfStopping, parts.Stopped);
        _outbound = parts.Outbound;
        _tracker = new InterestTracker(_host, parts.Sender, _stopped);
        _announcer = new InterestAnnouncer(_host, parts.Sender, _local, _stopped);
        _clientSubscriptions = new ClientSubscriptions(_host, parts.Sender, _local, _stopped);
        var proxies = new ClientProxies(_host, parts.Sender, _local, _announcer, _stopped);
        var delivery = new TopicDelivery(_host, _local, _types, parts.Pipeline, messages.Counters, Counters, sender =>
            _host.SpreadsFacts || _clientSubscriptions.IsProxy(sender));
        _localPublications = new LocalPublications(_host, delivery, _options, _stopped);
        _publisher = new TopicPublisher(_host, parts.Sender, _local, _localPublications, _tracker, _types, Counters);
        messages.AddHandler(TopicMessage.Interests, MessageVerb.Request, (context, _) => ValueTask.FromResult(_tracker.OnInterests(context)));
        messages.AddHandler(TopicMessage.InterestChanges, MessageVerb.Request, (context, _) => ValueTask.FromResult(_tracker.OnChanges(context)));
        messages.AddHandler(TopicMessage.GetInterests, MessageVerb.Request, (_, _) => ValueTask.FromResult(MessagePayload.FromBytes(_local.Encoded)));
        messages.AddHandler(TopicMessage.ClientInterests, MessageVerb.Request, (context, _) => proxies.OnInterestsAsync(context));
        messages.AddHandler(TopicMessage.ClientInterestChanges, MessageVerb.Request, (context, _) => proxies.OnChangesAsync(context));
        messages.AddHandler(TopicMessage.Publication, MessageVerb.Message, delivery.OnMessageAsync);
    }

    internal TopicCounters Counters { get; } = new();

    /// <summary>The number of distinct subscriptions on this node.</summary>
    internal int SubscriptionCount => _local.Count;

    /// <summary>The pattern of each subscription that has an inbox, and the number of publications waiting in that inbox.</summary>
    internal IReadOnlyList<(string Pattern, int Waiting)> Inboxes => _local.Inboxes;

    /// <summary>The number of members whose subscriptions this node knows.</summary>
    internal int KnownMemberCount => _tracker.Count;

    /// <summary>
    /// Subscribes to all topics that match a pattern. The task completes when every other alive member has confirmed the subscription. From then on, those
    /// members and this node send their matching publications to the subscription. Within a queue group, each publication goes to only one of the
    /// subscriptions.
    /// </summary>
    /// <remarks>
    /// Members that join later learn of the subscription automatically. On a client (<see cref="GossipOptions.Client"/>), one member subscribes on
    /// the client's behalf and forwards the publications. If that member fails, the client switches to another member, and misses the publications
    /// sent in the meantime.
    /// </remarks>
    /// <param name="pattern">
    /// The pattern, such as <c>orders.eu.created</c>, <c>orders.*.created</c> or <c>orders.&gt;</c>. See <see cref="TopicPattern"/>.
    /// </param>
    /// <param name="handler">
    /// Handles a publication. The topic is in <see cref="MessageContext.Topic"/>. The handler can be called concurrently, and its token is cancelled
    /// when the node stops. If the handler throws, the publisher gets <see cref="SendOutcome.Failed"/>.
    /// </param>
    /// <param name="options">The queue group and the timeout. Default: no group, 5 seconds.</param>
    /// <param name="cancellationToken">Cancels this call and withdraws the subscription. It has no effect after the call has completed.</param>
    /// <returns>
    /// A registration that ends the subscription when it is disposed. The handler then gets no further publications. Disposal completes when the
    /// members have confirmed the removal, or after <see cref="SubscribeOptions.Timeout"/>.
    /// </returns>
    /// <exception cref="TopicException">The pattern is not valid. The message gives the error and its position.</exception>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    /// <exception cref="SubscriptionLimitException">The node has too many subscriptions.</exception>
    /// <exception cref="SubscribeException">
    /// Some members did not confirm in time, so the subscription was withdrawn. The exception names them.
    /// </exception>
    /// <exception cref="MetadataLimitException">
    /// The node's metadata leaves no room to announce subscriptions, so the subscription was withdrawn.
    /// </exception>
    /// <exception cref="GossipStateException">The node is not in a cluster.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    public async Task<IAsyncDisposable> SubscribeAsync(
        string pattern,
        Func<MessageContext, CancellationToken, ValueTask> handler,
        SubscribeOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return await AddAsync(pattern, new HandlingConsumer(handler), SubscribeOptions.Checked(options), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Subscribes to publications of a registered type. If a matching publication has another type, its publisher gets
    /// <see cref="SendOutcome.Failed"/>.
    /// </summary>
    /// <inheritdoc cref="SubscribeAsync(string, Func{MessageContext, CancellationToken, ValueTask}, SubscribeOptions?, CancellationToken)"/>
    /// <typeparam name="T">The type. It must be registered with <see cref="MessageTypeRegistry"/>.</typeparam>
    /// <exception cref="MessageTypeException">The type is not registered.</exception>
    public Task<IAsyncDisposable> SubscribeAsync<T>(
        string pattern,
        Func<T, MessageContext, CancellationToken, ValueTask> handler,
        SubscribeOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(handler);
        var type = _types.NumberOf<T>();
        return SubscribeAsync(
            pattern,
            (context, token) => context.Type == type
                ? handler(context.Read<T>(), context, token)
                : throw new PayloadException(
                    $"The publication to '{UntrustedText.Clean(context.Topic)}' is of message type {context.Type}, but the subscription is for {typeof(T)}, "
                    + $"which is type {type}."),
            options,
            cancellationToken);
    }

    /// <summary>
    /// Subscribes with an inbox instead of a handler. When the inbox is full, publications are refused, and their publishers get the reason.
    /// </summary>
    /// <inheritdoc cref="SubscribeAsync(string, Func{MessageContext, CancellationToken, ValueTask}, SubscribeOptions?, CancellationToken)" path="/exception"/>
    /// <param name="pattern">The pattern. See <see cref="TopicPattern"/>.</param>
    /// <param name="options">The queue group, the timeout, and the capacity of the inbox. Default: no group, 5 seconds, 256 publications.</param>
    /// <param name="cancellationToken">Cancels this call and withdraws the subscription. It has no effect after the call has completed.</param>
    /// <returns>The inbox. The task completes when every other alive member has confirmed the subscription.</returns>
    public async Task<TopicInbox> OpenInboxAsync(string pattern, SubscribeOptions? options = null, CancellationToken cancellationToken = default)
    {
        options = SubscribeOptions.Checked(options);
        var inbox = new TopicInbox(options.InboxCapacity, _options.HandlerBytes, _stopped);
        try
        {
            inbox.Attach(await AddAsync(pattern, inbox.Messages, options, cancellationToken).ConfigureAwait(false));
            return inbox;
        }
        catch
        {
            await inbox.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Publishes an object of a registered type to all subscribers of a topic, including this node.</summary>
    /// <inheritdoc cref="PublishAsync(string, int, MessagePayload, SendOptions?, CancellationToken)"/>
    /// <typeparam name="T">The type. It must be registered.</typeparam>
    /// <param name="topic">The topic, such as <c>orders.eu.created</c>, without wildcards.</param>
    /// <param name="message">The object.</param>
    /// <param name="options">The delivery guarantee, the timeout and other options. Default: reliable delivery with a timeout of 5 seconds.</param>
    /// <param name="cancellationToken">Stops retrying. Subscribers that already have the publication may still handle it.</param>
    /// <exception cref="PayloadException">The object cannot be encoded.</exception>
    public ValueTask<PublishResult> PublishAsync<T>(string topic, T message, SendOptions? options = null, CancellationToken cancellationToken = default)
    {
        var (type, payload) = _types.Encode(message);
        return PublishAsync(topic, type, payload, options, cancellationToken);
    }

    /// <summary>Publishes a payload to all subscribers of a topic, including this node.</summary>
    /// <remarks>
    /// A node receives a publication once, and passes it to each of its matching subscriptions. Within a queue group, only one subscription receives it. The
    /// nodes of a group are chosen round-robin, and suspected members are tried last. If the chosen node definitely did not handle the publication (it
    /// refused, had no matching subscription or was unreachable), the next node is tried. If the chosen node may have handled it, no other node is tried.
    /// </remarks>
    /// <param name="topic">The topic, such as <c>orders.eu.created</c>, without wildcards.</param>
    /// <param name="type">The message type number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>.</param>
    /// <param name="payload">The content.</param>
    /// <param name="options">The delivery guarantee, the timeout and other options. Default: reliable delivery with a timeout of 5 seconds.</param>
    /// <param name="cancellationToken">Stops retrying. Subscribers that already have the publication may still handle it.</param>
    /// <returns>
    /// The outcome at each subscriber. If there are no subscribers, the result is empty and counts as a success. A failed delivery does not throw, so
    /// check <see cref="PublishResult.Succeeded"/>.
    /// </returns>
    /// <exception cref="TopicException">The topic is not valid. The message gives the error and its position.</exception>
    /// <exception cref="MessageTypeException">The number is out of range, or the type is not registered.</exception>
    /// <exception cref="MessageTooLargeException">
    /// The payload, together with the topic and the queue groups, is larger than <see cref="GossipMessaging.MaxMessageSize"/>, or the headers exceed
    /// their limits on count or size.
    /// </exception>
    /// <exception cref="GossipStateException">The node is not in a cluster.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    public ValueTask<PublishResult> PublishAsync(
        string topic, int type, MessagePayload payload, SendOptions? options = null, CancellationToken cancellationToken = default)
    {
        TopicSyntax.ThrowIfInvalidTopic(topic);
        MessageTypeNumber.Checked(type);
        _throwIfStopping();
        options ??= SendOptions.Default;
        return _host.Instruments is { IsEnabled: true } instruments
            ? PublishMeasuredAsync(instruments, topic, type, payload, options, cancellationToken)
            : PublishUnmeasuredAsync(topic, type, payload, options, cancellationToken);
    }

    internal void OnViewChanged()
    {
        _tracker.OnViewChanged();
        _announcer.OnViewChanged();
        _clientSubscriptions.OnViewChanged();
    }

    /// <summary>Excludes a handler from <see cref="WhenIdle"/>. A handler that awaits that task would otherwise wait for itself.</summary>
    internal void Exclude(HandlerSlot slot) => _localPublications.Exclude(slot);

    /// <summary>Withdraws the subscriptions of a client before it stops. A member needs no withdrawal, because gossip announces that it leaves.</summary>
    internal Task WithdrawClientSubscriptionsAsync(CancellationToken deadline) => _clientSubscriptions.WithdrawAllAsync(deadline);

    /// <summary>Completes when no local handler is running or queued for a publication that this node sent.</summary>
    internal Task WhenIdle() => _localPublications.WhenIdle();

    /// <summary>Stops delivering this node's own publications to its local subscriptions.</summary>
    internal void Close() => _localPublications.Close();

    private ValueTask<PublishResult> PublishUnmeasuredAsync(
        string topic, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken) => _outbound.IsEmpty
        ? PublishCoreAsync(topic, type, payload, options, cancellationToken)
        : PublishWithMiddlewareAsync(topic, type, payload, options, cancellationToken);

    private ValueTask<PublishResult> PublishMeasuredAsync(
        MessagingInstruments instruments, string topic, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        return instruments.MeasureAsync(
            () => PublishUnmeasuredAsync(topic, type, payload, options, cancellationToken), ErrorOf, "publish", type, payload.Size, topic);

        static string? ErrorOf(PublishResult result) => result.Succeeded ? null : result.Targets.First(static target => !target.Succeeded).Outcome.ToString();
    }

    private async ValueTask<PublishResult> PublishWithMiddlewareAsync(
        string topic, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        var message = new OutboundMessage
        {
            Target = Target.All,
            Topic = topic,
            Type = type,
            Verb = MessageVerb.Message,
            Payload = payload,
            Headers = options.Headers,
            Delivery = options.Delivery,
            Timeout = options.Timeout,
        };
        var result = await _outbound.RunAsync(message, SendAsync, cancellationToken).ConfigureAwait(false);
        return result.Published
            ?? throw new InvalidOperationException(
                "An outbound middleware returned no PublishResult for a publication. Return the result of next, or an OutboundResult with a PublishResult.");

        async ValueTask<OutboundResult> SendAsync(OutboundMessage message, CancellationToken token)
        {
            var finalTopic = message.Topic ?? topic;
            TopicSyntax.ThrowIfInvalidTopic(finalTopic);
            return new(await PublishCoreAsync(
                finalTopic,
                MessageTypeNumber.Checked(message.Type),
                message.Payload,
                options with { Headers = message.Headers, Delivery = message.Delivery, Timeout = message.Timeout },
                token).ConfigureAwait(false));
        }
    }

    private ValueTask<PublishResult> PublishCoreAsync(
        string topic, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken) =>
        _host.Hooks.Wants<TopicPublished>()
            ? PublishAndReportAsync(topic, type, payload, options, cancellationToken)
            : _publisher.PublishAsync(topic, type, payload, options, cancellationToken);

    private async ValueTask<PublishResult> PublishAndReportAsync(
        string topic, int type, MessagePayload payload, SendOptions options, CancellationToken cancellationToken)
    {
        var result = await _publisher.PublishAsync(topic, type, payload, options, cancellationToken).ConfigureAwait(false);
        _host.Hooks.Publish(new TopicPublished(topic, type, payload.Size, result));
        return result;
    }

    private async Task<TopicSubscription> AddAsync(string pattern, ITopicConsumer consumer, SubscribeOptions options, CancellationToken cancellationToken)
    {
        TopicSyntax.ThrowIfInvalidPattern(pattern);
        _throwIfStopping();
        cancellationToken.ThrowIfCancellationRequested();
        var subscription = new TopicSubscription(new Interest(pattern, options.QueueGroup), consumer, withdrawn => WithdrawAsync(withdrawn, options.Timeout));
        var version = _local.Add(subscription);
        try
        {
            if (await AnnounceAsync(version, options.Timeout, cancellationToken).ConfigureAwait(false) is { IsEmpty: false } unanswered)
            {
                if (_clientSubscriptions.LastRefusal is { } refusal)
                {
                    throw new SubscribeException(pattern, unanswered, refusal);
                }

                _host.Logger.SubscriptionWithdrawn(pattern, unanswered.Length, options.Timeout, unanswered[0]);
                throw new SubscribeException(pattern, options.Timeout, unanswered);
            }

            await GossipVersionAsync(cancellationToken).ConfigureAwait(false);
            _host.Hooks.Publish(new TopicSubscribed(pattern, options.QueueGroup));
            return subscription;
        }
        catch
        {
            _local.Remove(subscription);
            _ = GossipVersionBestEffortAsync();
            throw;
        }
    }

    private Task<ImmutableArray<NodeInstance>> AnnounceAsync(ulong version, TimeSpan timeout, CancellationToken cancellationToken) =>
        _host.SpreadsFacts
            ? _announcer.AnnounceAsync(version, timeout, cancellationToken)
            : _clientSubscriptions.AnnounceAsync(version, timeout, cancellationToken);

    /// <summary>
    /// Announces the version of the subscriptions by gossip. Does nothing on a client: members do not receive a client's gossip, so the member that
    /// subscribes on its behalf makes the announcement.
    /// </summary>
    private Task GossipVersionAsync(CancellationToken cancellationToken) =>
        _host.SpreadsFacts ? _announcer.GossipVersionAsync(cancellationToken) : Task.CompletedTask;

    private async ValueTask WithdrawAsync(TopicSubscription subscription, TimeSpan timeout)
    {
        var version = _local.Remove(subscription);
        _host.Hooks.Publish(new TopicUnsubscribed(subscription.Interest.Pattern, subscription.Interest.Group));
        try
        {
            _throwIfStopping();
            await AnnounceAsync(version, timeout, _stopped).ConfigureAwait(false);
        }
        catch (Exception e) when (e is GossipException or OperationCanceledException)
        {
            return; // the node is stopping, which ends all its subscriptions
        }

        await GossipVersionBestEffortAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// Announces the removal of a subscription by gossip, and ignores failures (the node is stopping, or its metadata is full). A failure is
    /// harmless: if a member still publishes to this node, this node answers that it has no matching subscription.
    /// </summary>
    private async Task GossipVersionBestEffortAsync()
    {
        try
        {
            await GossipVersionAsync(_stopped).ConfigureAwait(false);
        }
        catch (Exception e) when (e is GossipException or OperationCanceledException)
        {
            // See the summary.
        }
    }
}

/// <summary>The parts of messaging that topics need.</summary>
internal sealed record TopicParts(
    INodeContext Host,
    MessageTypeRegistry Types,
    MessagingOptions Options,
    InboundPipeline Pipeline,
    OutboundPipeline Outbound,
    MessageSender Sender,
    Action ThrowIfStopping,
    CancellationToken Stopped);
