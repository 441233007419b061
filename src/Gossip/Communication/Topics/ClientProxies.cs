using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>
/// The member side of subscribing through a proxy. Clients are not in the members' views, so this member subscribes on their behalf and forwards
/// publications to them. A client must renew its subscriptions periodically. The subscriptions end when its connection closes or the renewals stop.
/// </summary>
internal sealed class ClientProxies(INodeContext host, MessageSender sender, LocalSubscriptions local, InterestAnnouncer announcer, CancellationToken stopped)
{
    /// <summary>How long a client's subscriptions last without a renewal. A client that is silent for longer has probably switched to another member.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of clients for which this member subscribes.</summary>
    public const int MaxClients = 1024;

    private static readonly TimeSpan ExpiryCheckPeriod = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AnnounceTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The longest time that the reply to a client is delayed while the other members confirm its subscriptions. It is short, because a waiting
    /// request occupies a handler slot.
    /// </summary>
    private static readonly TimeSpan MaxReplyDelay = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly Dictionary<NodeInstance, Proxy> _proxies = [];
    private NodeInstance _closedInstance; // not a flag, because a node that rejoins with a new generation accepts clients again
    private int _subscriptionCount;
    private bool _isExpiryCheckRunning;

    /// <inheritdoc cref="TopicLimits.MaxClientSubscriptions"/>
    public int MaxSubscriptions { get; init; } = TopicLimits.MaxClientSubscriptions;

    /// <summary>
    /// How long a stopping client still gets the messages that wait at this member. Its handlers run until the confirmation, so a short backlog need not be
    /// refused. It is below <see cref="MaxReplyDelay"/>, so that the client does not have to ask again.
    /// </summary>
    public TimeSpan BacklogGrace { get; set; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The queue in which messages wait until they are forwarded.</summary>
    public HandlerQueue? Queue { get; init; }

    /// <summary>
    /// Handles a page of a client's subscriptions, or a renewal without changes. Replies with this member's position, and with the latest version that
    /// all members have confirmed. Refuses changes if this member has missed earlier ones. The client then sends its list.
    /// </summary>
    public async ValueTask<MessagePayload> OnPageAsync(MessageContext context, bool isChanges)
    {
        var page = InterestFormat.ReadOrRefuse(context, host.Logger) with { IsChanges = isChanges };
        Proxy proxy;
        lock (_gate)
        {
            if (!_isExpiryCheckRunning)
            {
                // Start the expiry check first. The code below may add the client and then refuse its request, and that client must still expire.
                _isExpiryCheckRunning = true;
                _ = host.Guard.Watch(RunExpiryChecksAsync());
            }

            proxy = FindOrAdd(context.Sender);
            proxy.RenewedAt = host.TimeProvider.GetInstant();
            if (page.Version > proxy.Position.Version)
            {
                proxy.Path.IsClientStopping = AnnouncesStop(page, proxy.Position.Version);
            }

            if (!proxy.Apply(page))
            {
                throw new AnswerException(Answer.Refused("this member lacks earlier subscriptions of the client"));
            }

            if (proxy.ConfirmedVersion < proxy.Position.Version && proxy.AnnounceTask.IsCompleted)
            {
                proxy.AnnounceTask = AnnounceAsync(proxy, proxy.Position.Version, local.Version);
            }
        }

        await proxy.AnnounceTask.WaitAsync(MaxReplyDelay, host.TimeProvider, stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            return InterestFormat.Encode(proxy.ConfirmedVersion, proxy.Position);
        }
    }

    /// <summary>Accepts no further clients, because the member stops. Returns the clients that have subscriptions here.</summary>
    public NodeInstance[] Close()
    {
        lock (_gate)
        {
            _closedInstance = host.Self;
            return [.. _proxies.Where(pair => pair.Value.Count > 0 && IsConnected(pair.Key)).Select(static pair => pair.Key)];
        }
    }

    public bool IsStopping(NodeId client)
    {
        lock (_gate)
        {
            return host.Clients.Find(client) is { } instance && _proxies.GetValueOrDefault(instance)?.Path.IsClientStopping == true;
        }
    }

    public bool IsForwardingTo(NodeInstance client)
    {
        lock (_gate)
        {
            return _proxies.GetValueOrDefault(client)?.IsForwarding == true;
        }
    }

    /// <summary>A stopping client sends an empty list. A running one sends its disposals as changes, unless they are more than it retains.</summary>
    private static bool AnnouncesStop(InterestPage page, ulong knownVersion) =>
        page is { IsChanges: false, Entries: [] } && page.Version - knownVersion <= InterestSet.MinRetainedChanges;

    private Proxy FindOrAdd(NodeInstance client)
    {
        if (!IsConnected(client) || host.View.Find(client.Id) is not null)
        {
            throw new AnswerException(Answer.Refused("the sender is not a client that is connected to this member"));
        }

        if (_closedInstance == host.Self && _proxies.GetValueOrDefault(client) is not { Count: > 0 })
        {
            throw new AnswerException(Answer.Refused(Refusal.Stopping));
        }

        if (!_proxies.TryGetValue(client, out var proxy))
        {
            if (_proxies.Count == MaxClients)
            {
                throw new AnswerException(Answer.Refused($"this member already subscribes for {MaxClients} clients"));
            }

            proxy = new Proxy(this, sender, new ForwardingPath(sender, client));
            _proxies.Add(client, proxy);
        }

        return proxy;
    }

    private bool IsConnected(NodeInstance client) => host.Clients.Find(client.Id) == client;

    private void Subscribe(TopicSubscription subscription)
    {
        if (_subscriptionCount == MaxSubscriptions)
        {
            throw new AnswerException(Answer.Refused($"this member already holds {_subscriptionCount} subscriptions for its clients"));
        }

        try
        {
            local.Add(subscription);
            _subscriptionCount++;
        }
        catch (SubscriptionLimitException e)
        {
            throw new AnswerException(
                Answer.Refused($"the subscription limit covers the member's own subscriptions and those of all its clients. {e.Message}"));
        }
    }

    private void Unsubscribe(TopicSubscription subscription)
    {
        local.Remove(subscription);
        _subscriptionCount--;
    }

    private async Task AnnounceAsync(Proxy proxy, ulong version, ulong localVersion)
    {
        var isConfirmed = false;
        try
        {
            isConfirmed = (await announcer.AnnounceAsync(localVersion, AnnounceTimeout, stopped).ConfigureAwait(false)).IsEmpty;
            await announcer.GossipVersionAsync(stopped).ConfigureAwait(false);
            if (isConfirmed)
            {
                if (proxy.Path.IsClientStopping && Queue is { HasWaiting: true })
                {
                    await Task.Delay(BacklogGrace, host.TimeProvider, stopped).ConfigureAwait(false);
                }

                await ClosePathIfUnusedAsync(proxy).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is GossipException or OperationCanceledException)
        {
            isConfirmed = false; // the client will ask again
        }

        lock (_gate)
        {
            if (isConfirmed)
            {
                proxy.ConfirmedVersion = version;
            }
        }
    }

    private Task ClosePathIfUnusedAsync(Proxy proxy)
    {
        lock (_gate)
        {
            return proxy.Count == 0 ? proxy.Path.CloseAsync(host.TimeProvider, stopped) : Task.CompletedTask;
        }
    }

    private async Task RunExpiryChecksAsync()
    {
        try
        {
            var hasProxies = true;
            while (hasProxies)
            {
                await Task.Delay(ExpiryCheckPeriod, host.TimeProvider, stopped).ConfigureAwait(false);
                lock (_gate)
                {
                    RemoveExpired();
                    hasProxies = _proxies.Count > 0;
                    _isExpiryCheckRunning = hasProxies;
                }

                await announcer.GossipVersionAsync(stopped).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is GossipException or OperationCanceledException)
        {
            lock (_gate)
            {
                _isExpiryCheckRunning = false; // unless the node is stopping, the next client request restarts the check
            }
        }
    }

    private void RemoveExpired()
    {
        var expired = _proxies.Where(pair => !IsConnected(pair.Key) || host.TimeProvider.Since(pair.Value.RenewedAt) > Lease).ToArray();
        foreach (var (client, proxy) in expired)
        {
            proxy.Clear();
            _proxies.Remove(client);
        }
    }

    private sealed class Proxy(ClientProxies owner, MessageSender sender, ForwardingPath path) : InterestReplica
    {
        /// <summary>All subscriptions without a queue group share one consumer, so the client gets each publication once.</summary>
        private readonly ForwardingConsumer _ungroupedConsumer = new(sender, path, group: null);
        private readonly Dictionary<Interest, TopicSubscription> _subscriptions = [];

        public ForwardingPath Path => path;

        public ulong ConfirmedVersion { get; set; }

        public Task AnnounceTask { get; set; } = Task.CompletedTask;

        public Instant RenewedAt { get; set; }

        public bool IsForwarding => _subscriptions.Values.Any(static subscription => subscription.Consumer.Unfinished > 0);

        protected override void OnAdding(in Interest interest)
        {
            var consumer = interest.Group is { } group ? new ForwardingConsumer(sender, path, group) : _ungroupedConsumer;
            var subscription = new TopicSubscription(interest, consumer, static _ => default);
            path.Open();
            owner.Subscribe(subscription);
            _subscriptions.Add(interest, subscription);
        }

        protected override void OnRemoved(in Interest interest)
        {
            _subscriptions.Remove(interest, out var subscription);
            owner.Unsubscribe(subscription!);
        }
    }
}
