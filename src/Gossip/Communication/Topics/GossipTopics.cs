using System.Collections.Immutable;
using System.ComponentModel;
using Gossip.Codecs;
using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Topics;

namespace Gossip;

/// <inheritdoc cref="IGossipTopics"/>
public sealed class GossipTopics : IGossipTopics, INodeService
{
    /// <summary>
    /// The maximum number of distinct subscriptions on one node: 131 072. Subscriptions with the same pattern and queue group count as one.
    /// </summary>
    public const int MaxSubscriptions = TopicLimits.MaxSubscriptions;

    private readonly INodeContext _host;
    private readonly MessageTypeRegistry _types;
    private readonly MessagingOptions _options;
    private readonly MessagingService _messages;
    private readonly LocalSubscriptions _local = new();
    private readonly InboxMemory _inboxMemory;
    private readonly InterestTracker _tracker;
    private readonly InterestAnnouncer _announcer;
    private readonly ClientSubscriptions _clientSubscriptions;
    private readonly ViewChangeWorker _viewChangeWorker;
    private readonly TopicDelivery _delivery;
    private readonly TopicPublisher _publisher;
    private readonly TopicRequestDelivery _requestDelivery;
    private readonly TopicCalls _calls;
    private readonly CancellationToken _stopping;
    private readonly CancellationToken _stopped;

    internal GossipTopics(INodeContext host, MessagingService messages, MessagingOptions options)
    {
        _host = host;
        _messages = messages;
        _types = messages.Types;
        _options = options;
        _stopped = messages.Stopped;
        _inboxMemory = new InboxMemory(messages.Limits.InboxBytes);
        _tracker = new InterestTracker(_host, messages.Silos, messages.Sender, _stopped);
        _announcer = new InterestAnnouncer(_host, messages.Sender, _local, _stopped);
        _delivery = new TopicDelivery(_host, messages, _local, sender => _clientSubscriptions!.IsProxy(sender));
        _clientSubscriptions = new ClientSubscriptions(_host, messages.Sender, _local, _delivery.Forwarded, _stopped);
        _viewChangeWorker = new ViewChangeWorker(_host, Refresh, _stopped);
        Exchange = new SubscriptionExchange(_local, _tracker);
        messages.Silos.Changed += (_, _) => _viewChangeWorker.OnViewChanged();
        var stopping = new CancellationTokenSource(); // has no timer, so it needs no disposal
        _stopping = stopping.Token;
        messages.BeforeStop(_ => _host.Guard.CancelAsync(stopping));
        Proxies = new ClientProxies(_host, messages.Sender, _local, _announcer, _stopped) { Queue = messages.Queue };
        _publisher = new TopicPublisher(_host, messages.Silos, messages.Sender, _local, _delivery, _tracker, Counters);
        Handover = new ProxyHandover(_host, messages, Proxies, _tracker, _publisher.Readers);
        var publications = new PublicationPath(_host, messages, _publisher, _tracker);
        _requestDelivery = new TopicRequestDelivery(_host, messages, _local);
        _calls = new TopicCalls(messages, publications, new TopicRequestPath(_host, messages, options, _publisher, _tracker, _requestDelivery, Counters));
        messages.Handlers.Add(TopicMessage.Interests, MessageVerb.Request, (context, _) => new(_tracker.OnPage(context, isChanges: false)));
        messages.Handlers.Add(TopicMessage.InterestChanges, MessageVerb.Request, (context, _) => new(_tracker.OnPage(context, isChanges: true)));
        messages.Handlers.Add(TopicMessage.GetInterests, MessageVerb.Request, (context, _) =>
        {
            Handover.ThrowIfRedirected();
            return new(_announcer.OnRequest(context));
        });
        messages.Handlers.Add(TopicMessage.ClientInterests, MessageVerb.Request, (context, _) => Proxies.OnPageAsync(context, isChanges: false));
        messages.Handlers.Add(TopicMessage.ClientInterestChanges, MessageVerb.Request, (context, _) => Proxies.OnPageAsync(context, isChanges: true));
        messages.Handlers.Add(TopicMessage.MoveSubscriptions, MessageVerb.Request, _clientSubscriptions.OnMoveAsync);
        messages.Handlers.Add(TopicMessage.Redirect, MessageVerb.Request, Handover.OnRedirectAsync);
        messages.Handlers.Add(TopicMessage.ForwardingEnded, MessageVerb.Request, (context, _) =>
        {
            _delivery.Forwarded.EndMove(context.Sender);
            return new(MessagePayload.Empty);
        });
        messages.BeforeStop(_clientSubscriptions.WithdrawAllAsync); // a member needs no withdrawal, because gossip announces that it leaves
        Counters.Register(host.Meter, this, messages);
    }

    internal SubscriptionExchange Exchange { get; }

    internal ClientProxies Proxies { get; }

    internal ProxyHandover Handover { get; }

    internal TopicCounters Counters { get; } = new();

    /// <summary>The number of distinct subscriptions on this node.</summary>
    internal int SubscriptionCount => _local.Count;

    /// <summary>The pattern of each subscription that has an inbox, and the number of publications waiting in that inbox.</summary>
    internal IReadOnlyList<(string Pattern, int Waiting)> Inboxes => _local.Inboxes;

    /// <summary>The number of members whose subscriptions this node knows.</summary>
    internal int KnownMemberCount => _tracker.Count;

    /// <inheritdoc cref="InterestTracker.VersionOf"/>
    internal ulong KnownVersionOf(NodeInstance member) => _tracker.VersionOf(member);

    /// <summary>Whether another member that is ready for publications has the same subscription.</summary>
    internal async Task<bool> HasOtherMemberAsync(Interest interest, CancellationToken cancellationToken)
    {
        await _tracker.CatchUpAsync(MessageLimits.DefaultTimeout, cancellationToken).ConfigureAwait(false);
        var routing = _messages.Silos.Routing;
        var ready = routing.View.Present.Where(member => QueueGroupRoute.IsReady(member, routing));
        return ready.Any(member => _tracker.List(member.Instance, MaxSubscriptions).Contains(interest));
    }

    /// <inheritdoc/>
    public Task<IAsyncDisposable> SubscribeAsync(
        string pattern,
        Func<MessageContext, CancellationToken, ValueTask> handler,
        SubscribeOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return AddSubscriberAsync(pattern, _messages.Hosted.Wrap(handler), options, cancellationToken);
    }

    /// <inheritdoc/>
    public Task<IAsyncDisposable> SubscribeAsync<T>(
        string pattern,
        Func<T, MessageContext, CancellationToken, ValueTask> handler,
        SubscribeOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(handler);
        var type = _types.NumberOrNull<T>();
        var run = _messages.Hosted.Wrap(handler, context => Read<T>(context, type), handler);
        return AddSubscriberAsync(pattern, run, options, cancellationToken);
    }

    /// <summary>
    /// Subscribes with an inbox instead of a handler. When the inbox is full, publications are refused, and their publishers get the reason. Most
    /// programs use <see cref="SubscribeAsync{T}"/>.
    /// </summary>
    /// <inheritdoc cref="IGossipTopics.SubscribeAsync{T}" path="/exception"/>
    /// <param name="pattern">The pattern. See <see cref="TopicPattern"/>.</param>
    /// <param name="options">The queue group, the timeout, and the capacity of the inbox. Default: no group, 5 seconds, 256 publications.</param>
    /// <param name="cancellationToken">Cancels this call and withdraws the subscription. It has no effect after the call has completed.</param>
    /// <returns>The inbox. The task completes when every other alive member has confirmed the subscription.</returns>
    [EditorBrowsable(EditorBrowsableState.Advanced)]
    public async Task<TopicInbox> OpenInboxAsync(string pattern, SubscribeOptions? options = null, CancellationToken cancellationToken = default)
    {
        options = SubscribeOptions.Checked(options);
        var buffer = new InboxBuffer(options, _options.HandlerBytes, _inboxMemory, _host.TimeProvider, _stopping);
        MessageHandler add = buffer.AddAsync;
        add = _messages.Hosted.Host?.HasFilters == true ? _messages.Hosted.Wrap(add, add) : add;
        var inbox = new TopicInbox(pattern, buffer, add, _stopped);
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

    /// <inheritdoc/>
    public ValueTask<PublishResult> PublishAsync<T>(string topic, T message, SendOptions? options = null, CancellationToken cancellationToken = default)
    {
        var (type, payload) = _types.EncodeForTopic(message);
        return _messages.Hosted.FindFilteringHost(type, topic) is { } host
            ? _calls.PublishAsync(FilteredMessage.Of(host, message, payload, _types, topic), type, options, cancellationToken)
            : _calls.PublishAsync(topic, type, payload, options, cancellationToken);
    }

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public ValueTask<PublishResult> PublishAsync(
        string topic, int type, MessagePayload payload, SendOptions? options = null, CancellationToken cancellationToken = default) =>
        _messages.Hosted.FindFilteringHost(type, topic) is { } host
            ? _calls.PublishAsync(FilteredMessage.Of(host, payload, topic), type, options, cancellationToken)
            : _calls.PublishAsync(topic, type, payload, options, cancellationToken);

    /// <inheritdoc/>
    public Task<IAsyncDisposable> HandleRequestAsync(
        string pattern,
        Func<MessageContext, CancellationToken, ValueTask<MessagePayload>> handler,
        SubscribeOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return AddResponderAsync(pattern, _messages.Hosted.Wrap(handler), options, cancellationToken);
    }

    /// <inheritdoc/>
    public Task<IAsyncDisposable> HandleRequestAsync<TRequest, TReply>(
        string pattern,
        Func<TRequest, MessageContext, CancellationToken, ValueTask<TReply>> handler,
        SubscribeOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(handler);
        var type = _types.NumberOrNull<TRequest>();
        var run = _messages.Hosted.Wrap(context => Read<TRequest>(context, type), handler, new ReplyFormat<TReply>(_types));
        return AddResponderAsync(pattern, run, options, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<TReply> RequestAsync<TRequest, TReply>(
        string topic, TRequest request, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        var replies = new ReplyFormat<TReply>(_types);
        var (type, payload) = _types.EncodeForTopic(request);
        options = replies.Announce(payload, options);
        if (_messages.Hosted.FindFilteringHost(type, topic) is { } host)
        {
            var message = FilteredMessage.Of(host, request, payload, _types, topic);
            return await _calls.RequestAsync(message, type, replies.Decoder, options, cancellationToken).ConfigureAwait(false);
        }

        return replies.Decode(await _calls.RequestAsync(topic, type, payload, options, cancellationToken).ConfigureAwait(false));
    }

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public async Task<MessagePayload> RequestAsync(
        string topic, int type, MessagePayload payload, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        var requesting = _messages.Hosted.FindFilteringHost(type, topic) is { } host
            ? _calls.RequestAsync(FilteredMessage.Of(host, payload, topic), type, static reply => reply, options, cancellationToken)
            : _calls.RequestAsync(topic, type, payload, options, cancellationToken);
        return await requesting.ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public IReadOnlyList<SubscriptionInfo> GetSubscriptions(NodeId member, int limit = int.MaxValue)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(limit);
        var interests = _host.View.Find(member) switch
        {
            { IsLocal: true } => _local.List(limit),
            { IsPresent: true } other => _tracker.List(other.Instance, limit),
            _ => [],
        };
        return Array.ConvertAll(interests, TopicRequests.Describe);
    }

    void INodeService.OnViewChanged(ClusterView view) => _viewChangeWorker.OnViewChanged();

    /// <summary>Reads a publication or request. <paramref name="type"/> is the number that it must have, or null if the type is not registered.</summary>
    private static T Read<T>(MessageContext context, int? type)
    {
        if (type is not null && context.Type != type && context.Payload.Bundle?.EachName().Contains(MessageTypeNames.NumberOf<T>()) != true)
        {
            throw new PayloadException(
                $"The {(context.Verb == MessageVerb.Request ? "request" : "publication")} to '{UntrustedText.Clean(context.Topic)}' is of message type "
                + $"{context.Type}, but the subscription is for {typeof(T)}, which is type {type}. Register the type with the same number on all nodes.");
        }

        if (context.ValueType != 0 && context.ValueType != MessageTypeNames.NumberOf<T>() && context.Payload.Kind != PayloadKind.Orleans)
        {
            _ = ApplicationTypes.FindDerived(typeof(T), context.ValueType); // refuses an unrelated type, as Orleans' form does
        }

        return context.Read<T>();
    }

    private Task CloseAsync(TopicSubscription subscription) =>
        subscription.Consumer is RequestConsumer ? _requestDelivery.CloseAsync(subscription) : _delivery.CloseAsync(subscription);

    private async Task<IAsyncDisposable> AddSubscriberAsync(string pattern, MessageHandler run, SubscribeOptions? options, CancellationToken cancellationToken)
    {
        options = SubscribeOptions.Checked(options);
        return await AddAsync(pattern, new TopicConsumer(pattern, run, options.ForHandler), options, cancellationToken).ConfigureAwait(false);
    }

    private async Task<IAsyncDisposable> AddResponderAsync(string pattern, MessageHandler run, SubscribeOptions? options, CancellationToken cancellationToken)
    {
        options = SubscribeOptions.Checked(options) with { QueueGroup = TopicRequests.Group };
        var announced = TopicRequests.Checked(pattern, isPattern: true);
        return await AddAsync(announced, new RequestConsumer(pattern, run, options.ForHandler), options, cancellationToken).ConfigureAwait(false);
    }

    private async Task<TopicSubscription> AddAsync(string pattern, TopicConsumer consumer, SubscribeOptions options, CancellationToken cancellationToken)
    {
        TopicSyntax.ThrowIfInvalidPattern(pattern);
        _messages.ThrowIfStopping();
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
            _ = CloseAsync(subscription);
            _ = GossipVersionBestEffortAsync();
            throw;
        }
    }

    private void Refresh()
    {
        _announcer.Refresh();
        _clientSubscriptions.Refresh();
        _tracker.Refresh();
    }

    private Task<ImmutableArray<NodeInstance>> AnnounceAsync(ulong version, TimeSpan timeout, CancellationToken cancellationToken) =>
        _host.SpreadsMetadata
            ? _announcer.AnnounceAsync(version, timeout, cancellationToken)
            : _clientSubscriptions.AnnounceAsync(version, timeout, cancellationToken);

    /// <summary>
    /// Announces the version of the subscriptions by gossip. Does nothing on a client: members do not receive a client's gossip, so the member that
    /// subscribes on its behalf makes the announcement.
    /// </summary>
    private Task GossipVersionAsync(CancellationToken cancellationToken) =>
        _host.SpreadsMetadata ? _announcer.GossipVersionAsync(cancellationToken) : Task.CompletedTask;

    private async ValueTask WithdrawAsync(TopicSubscription subscription, TimeSpan timeout)
    {
        var version = _local.Remove(subscription);
        _host.Hooks.Publish(new TopicUnsubscribed(subscription.Interest.Pattern, subscription.Interest.Group));
        await Task.WhenAll(CloseAsync(subscription), AnnounceRemovalAsync(version, timeout)).ConfigureAwait(false);
    }

    private async Task AnnounceRemovalAsync(ulong version, TimeSpan timeout)
    {
        try
        {
            _messages.ThrowIfStopping();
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
