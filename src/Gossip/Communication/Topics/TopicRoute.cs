using System.Collections.Immutable;
using Gossip.Messaging;
using Gossip.Silos;

namespace Gossip.Topics;

/// <summary>The nodes that subscribe to a topic, in one view of the cluster. Nodes that are leaving or gone accept no publications, and are left out.</summary>
internal sealed class TopicRoute
{
    private readonly SiloDirectory? _silos;
    private PublishResult? _handled;
    private PublishResult? _sent;
    private Publication.Head? _head;

    /// <param name="found">The subscribers of the topic, in any order and with duplicates.</param>
    /// <param name="routing">The members.</param>
    /// <param name="silos">The silos, unless the publications are a library's.</param>
    public TopicRoute(IReadOnlyCollection<Subscriber> found, RoutingSnapshot routing, SiloDirectory? silos = null)
    {
        _silos = silos;
        var ungrouped = Present(found.Where(static subscriber => subscriber.Group is null));
        IsLocal = ungrouped.Any(static member => member.IsLocal);
        var others = ungrouped.Where(static member => !member.IsLocal)
            .Select(member => Target.Recipient.Of(routing, member))
            .Concat(routing.Undiscovered.Select(static silo => new Target.Recipient(silo)))
            .OrderBy(static recipient => recipient.Instance.Id)
            .ToImmutableArray();
        Others = others.RemoveAll(static recipient => !recipient.RoutingState.IsAwaited);
        NotAwaited = others.RemoveAll(static recipient => recipient.RoutingState.IsAwaited);
        Groups =
        [
            .. found.Where(static subscriber => subscriber.Group is not null).GroupBy(static subscriber => subscriber.Group!, StringComparer.Ordinal)
                .Select(group => new QueueGroupRoute(group.Key, Present(group), routing))
                .Where(static group => group.Count > 0)
                .OrderBy(static group => group.Name, StringComparer.Ordinal),
        ];

        ClusterMember[] Present(IEnumerable<Subscriber> subscribers) =>
        [
            .. subscribers.Select(subscriber => routing.View.Find(subscriber.Node.Id) is { } member && member.Instance == subscriber.Node ? member : null)
                .OfType<ClusterMember>()
                .Where(static member => member is { State: MemberState.Alive or MemberState.Suspect } or { IsLocal: true, State: MemberState.Joining })
                .DistinctBy(static member => member.Id)
                .OrderBy(static member => member.Id),
        ];
    }

    /// <summary>Whether this node has a subscription without a queue group.</summary>
    public bool IsLocal { get; }

    /// <summary>The other nodes that have a subscription without a queue group, ordered by id.</summary>
    public ImmutableArray<Target.Recipient> Others { get; }

    /// <summary>Further such nodes, whose silos start or stop. They get a copy, for which the publisher does not wait.</summary>
    public ImmutableArray<Target.Recipient> NotAwaited { get; }

    /// <summary>The queue groups, ordered by name.</summary>
    public ImmutableArray<QueueGroupRoute> Groups { get; }

    public Publication.Head HeadOf(in Publication publication) => Publication.Head.Of(publication, ref _head);

    /// <summary><see cref="ResultOf"/> as a delegate.</summary>
    public Func<SendResult, PublishResult> ToResult => field ??= ResultOf;

    /// <summary>Gets the result of a publication that went only to <see cref="Others"/>. Successful publications share one object.</summary>
    public PublishResult ResultOf(SendResult sent) => sent switch
    {
        { IsEmpty: true } => PublishResult.Empty,
        { Succeeded: false } => Convert(_silos is null ? sent : GroupDeliveryRule.WithoutEarlierDeaths(sent, Others, _silos.Routing)),
        { Targets: [{ Outcome: SendOutcome.Handled }, ..] } => _handled ??= Convert(sent),
        _ => _sent ??= Convert(sent),
    };

    /// <summary>Whether a failure only shows that a silo has begun to stop since the send. A stopping host ends its subscriptions first.</summary>
    public bool IsIgnoredFailure(TargetResult result)
    {
        if (_silos is null || result.Outcome == SendOutcome.Handled)
        {
            return false;
        }

        var state = _silos.Routing.StateOf(result.Target);
        return result.Outcome == SendOutcome.NoHandler ? state.IsSilo : GroupDeliveryRule.IsIgnoredFailure(state, result.Outcome, result.Reason);
    }

    private PublishResult Convert(SendResult sent) => new(
    [
        .. sent.Targets.RemoveAll(IsIgnoredFailure).Select(static each => new PublishedTarget(each.Target, QueueGroup: null, each.Outcome, each.Error)),
    ]);
}
