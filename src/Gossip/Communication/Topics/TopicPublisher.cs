using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Topics;

/// <summary>
/// Sends a publication as ordinary messages: one for all nodes that subscribe without a queue group, and one for each queue group. A message has one outcome at
/// a node, so only a message of its own tells whether a group may try its next node.
/// </summary>
[SuppressMessage("Usage", "MA0100", Justification = "A send has copied the borrowed buffer when it returns its task.")]
internal sealed class TopicPublisher(
    INodeContext host,
    SiloDirectory silos,
    MessageSender sender,
    LocalSubscriptions local,
    TopicDelivery delivery,
    InterestTracker tracker,
    TopicCounters counters)
{
    private readonly ResolutionCache<string, TopicRoute> _routes = new(StringComparer.Ordinal);
    private readonly ResolutionCache<string, TopicRoute> _libraryRoutes = new(StringComparer.Ordinal); // they have another routing snapshot
    private ulong _lastNumber;

    public RouteReferenceCounter Readers { get; } = new();

    /// <summary>Gets the subscribers of a topic. They are looked up once for each change of the view or of a subscription.</summary>
    /// <exception cref="TopicException">The text is not a valid topic.</exception>
    public TopicRoute RouteOf(string topic, int type)
    {
        var routing = sender.RoutingFor(type);
        var isLibrary = !MessageTypeNumber.IsApplication(type);
        var known = (isLibrary ? _libraryRoutes : _routes).For(routing, local.Changes + tracker.Changes);
        if (known.TryGet(topic, out var route))
        {
            return route;
        }

        TopicSyntax.ThrowIfInvalidTopic(topic);
        List<Subscriber> found = [];
        local.Match(topic, routing.View.Local.Instance, found);
        tracker.Match(topic, found);
        return known.Add(topic, new TopicRoute(found, routing, isLibrary ? null : silos), found.Count);
    }

    /// <summary>Gets and advances the turn of a queue group. The node's id offsets it, so that publishers do not all start with the same subscriber.</summary>
    public int NextTurn(QueueGroupRoute group) => unchecked((int)host.Self.Id.LowBits + tracker.NextRoundRobinIndex(group.Name));

    /// <summary>Publishes a checked call. Its messages are queued when this method returns, so calls keep their order.</summary>
    public ValueTask<PublishResult> PublishAsync(in OutboundCall<SendOptions> call, ref CallMeasurement measurement, CancellationToken cancellationToken)
    {
        var counter = Readers.Enter();
        try
        {
            return PublishAsync(RouteOf(call.Topic!, call.Type), call, ref measurement, cancellationToken);
        }
        finally
        {
            Readers.Exit(counter);
        }
    }

    private ValueTask<PublishResult> PublishAsync(
        TopicRoute route, in OutboundCall<SendOptions> call, ref CallMeasurement measurement, CancellationToken cancellationToken)
    {
        var publication = Publication.Of(call);
        var namesSize = BundleFormat.SizeOf(call.Payload) - call.Payload.Size;
        if (publication.SizeBound + namesSize > MessageLimits.MaxPayloadSize - Publication.MaxGroupRecipientSize)
        {
            ThrowIfTooLarge(route, publication with { Number = ulong.MaxValue }); // so that the limit does not sink as the number grows
        }

        publication = publication with { Number = Interlocked.Increment(ref _lastNumber) };
        counters.Published.Add();
        if (call.Options.Timeout <= TimeSpan.Zero)
        {
            return new(Unsent(route));
        }

        if (!route.NotAwaited.IsEmpty)
        {
            _ = SendAsync(route, route.NotAwaited.AsSpan(), publication, GroupDeliveryRule.ForNotAwaited(call.Options), CancellationToken.None).AsTask();
        }

        if (route is { IsLocal: false, Others.IsEmpty: true, Groups: [var onlyGroup] })
        {
            return PublishToGroupAsync(route, onlyGroup, publication, call.Options, cancellationToken);
        }

        if (route.IsLocal || !route.Groups.IsEmpty)
        {
            var sending = route.Others.IsEmpty ? new(SendResult.Empty) : SendAsync(route, route.Others.AsSpan(), publication, call.Options, cancellationToken);
            return PublishLocallyAndToGroupsAsync(route, sending, publication, call.Options, cancellationToken);
        }

        if (route.Others.IsEmpty)
        {
            return new(PublishResult.Empty);
        }

        publication = publication with { Payload = BundleFormat.Close(call.Payload) };
        using var buffer = new RentedBuffer(publication.SizeBound);
        var payload = MessagePayload.FromBytes(buffer.Bytes.AsMemory(0, publication.Write(buffer.Bytes, route.HeadOf(publication))));
        return sender.SendToRecipientsAsync(
            route.Others.AsSpan(), TopicMessage.Publication, payload, call.Options, route.ToResult, ref measurement, cancellationToken);
    }

    /// <summary>Checks the messages for all other nodes before the first one is sent.</summary>
    private void ThrowIfTooLarge(TopicRoute route, Publication publication)
    {
        var messages = route.Groups.Where(group => group.Count > 1 || group.Candidate(0, 0).Instance != host.Self)
            .Select(group => publication.For(group.Name, host.Self.Id));
        foreach (var message in route.Others.IsEmpty && route.NotAwaited.IsEmpty ? messages : messages.Append(publication))
        {
            MessageLimits.CheckPayload(message.ToPayload());
        }
    }

    /// <summary>Reports a timeout for all subscribers. An empty result would say that there are none.</summary>
    private PublishResult Unsent(TopicRoute route) => new(
    [
        .. route.Others.Select(static other => other.Instance).Concat(route.IsLocal ? [host.Self] : []).OrderBy(static node => node.Id)
            .Select(static node => (Node: node, Group: (string?)null))
            .Concat(route.Groups.Select(static group => (Node: group.Candidate(0, 0).Instance, Group: (string?)group.Name)))
            .Select(static to => new PublishedTarget(to.Node, to.Group, SendOutcome.TimedOut, "the timeout expired before the publication was sent")),
    ]);

    private ValueTask<SendResult> SendAsync(
        TopicRoute route, ReadOnlySpan<Target.Recipient> recipients, Publication publication, SendOptions options, CancellationToken cancellationToken)
    {
        publication = publication with { Payload = BundleFormat.Close(publication.Payload) };
        using var buffer = new RentedBuffer(publication.SizeBound);
        var payload = MessagePayload.FromBytes(buffer.Bytes.AsMemory(0, publication.Write(buffer.Bytes, route.HeadOf(publication))));
        return sender.SendToRecipientsAsync(recipients, TopicMessage.Publication, payload, options, cancellationToken);
    }

    /// <summary>Publishes to this node and to the queue groups, and adds their outcomes to those of <paramref name="sending"/>.</summary>
    private async ValueTask<PublishResult> PublishLocallyAndToGroupsAsync(
        TopicRoute route, ValueTask<SendResult> sending, Publication publication, SendOptions options, CancellationToken cancellationToken)
    {
        var own = route.IsLocal ? delivery.DeliverOwnAsync(publication, options, cancellationToken) : null;
        var groups = new Task<PublishResult>[route.Groups.Length];
        for (var i = 0; i < groups.Length; i++)
        {
            groups[i] = PublishToGroupAsync(route, route.Groups[i], publication, options, cancellationToken).AsTask();
        }

        var results = ImmutableArray.CreateBuilder<PublishedTarget>(route.Others.Length + (own is null ? 0 : 1) + groups.Length);
        results.AddRange(route.ResultOf(await sending.ConfigureAwait(false)).Targets);
        if (own is not null)
        {
            var answer = await own.ConfigureAwait(false);
            if (!route.IsIgnoredFailure(new(host.Self, answer.Outcome, answer.Error)))
            {
                results.Add(new PublishedTarget(host.Self, QueueGroup: null, answer.Outcome, answer.Error));
                results.Sort(static (a, b) => a.Target.Id.CompareTo(b.Target.Id));
            }
        }

        foreach (var group in groups)
        {
            results.AddRange((await group.ConfigureAwait(false)).Targets);
        }

        return new PublishResult(results.DrainToImmutable());
    }

    /// <summary>Tries the nodes of a queue group, until one may have handled the publication, or the timeout expires.</summary>
    private async ValueTask<PublishResult> PublishToGroupAsync(
        TopicRoute route, QueueGroupRoute group, Publication publication, SendOptions options, CancellationToken cancellationToken)
    {
        var turn = NextTurn(group);
        var deadline = host.TimeProvider.GetInstant() + options.Timeout;
        for (var attempt = 0; ; attempt++)
        {
            var node = group.Candidate(turn, attempt);
            var result = await TryNodeAsync(route, group, attempt, node, publication, options, cancellationToken).ConfigureAwait(false);
            var (target, outcome, error) = result.Targets[0];
            if (outcome == SendOutcome.Handled && target == node.Instance)
            {
                return node.Handled;
            }

            var mayFailOver = QueueGroupRoute.AllowsFailover(outcome) && attempt + 1 < group.Count;
            var timeForFailover = mayFailOver ? deadline - host.TimeProvider.GetInstant() : TimeSpan.Zero;
            if (timeForFailover <= TimeSpan.Zero)
            {
                // A node that has restarted meanwhile answers as its new generation.
                return new([new PublishedTarget(outcome is SendOutcome.Handled or SendOutcome.Failed ? target : node.Instance, group.Name, outcome, error)]);
            }

            counters.Failovers.Add();
            options = options with { Timeout = timeForFailover };
        }
    }

    private ValueTask<SendResult> TryNodeAsync(
        TopicRoute route, QueueGroupRoute group, int attempt, GroupNode node, in Publication publication, SendOptions options, CancellationToken token)
    {
        var message = publication.For(node.Recipients);
        var recipient = Target.Recipient.Of(sender.RoutingFor(publication.Type), node.Instance.Id);
        options = node.OptionsFor(options, failsFast: attempt + 1 < group.Count || !recipient.RoutingState.Serves, movesOn: group.HasReadyAfter(attempt));
        return node.Instance == host.Self ? DeliverOwnAsync(message, options, token) : SendAsync(route, [recipient], message, options, token);
    }

    private async ValueTask<SendResult> DeliverOwnAsync(Publication message, SendOptions options, CancellationToken cancellationToken) =>
        (await delivery.DeliverOwnAsync(message, options, cancellationToken).ConfigureAwait(false)).ToResult(host.Self);
}
