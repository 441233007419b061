using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text;
using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip;

/// <summary>
/// Selects the recipients of a message. A target is evaluated for each message against the members that are present at that time: alive, suspected or
/// leaving (<see cref="ClusterMember.IsPresent"/>). The sender itself is a recipient only with <see cref="IncludingSelf"/>, as one of the
/// <see cref="Silos()"/>, as the <see cref="Owner"/> of a key, or as a <see cref="Leader"/>. A target can be kept and reused.
/// </summary>
/// <remarks>For a silo or an Orleans client, a silo stays present until Orleans declares it dead. A send does not wait for silos that start or stop.</remarks>
public abstract class Target
{
    private Target? _withSender;

    private protected Target()
    {
    }

    /// <summary>Leaves out the sender, and selects all other present members. In Orleans, use <see cref="Silos()"/>, which includes the sender.</summary>
    public static Target All { get; } = new FilteredGroup(_ => true);

    /// <summary>All clients of the cluster, for <c>SendAsync</c> only. Each gets the message at most once, through one of its members.</summary>
    /// <remarks>
    /// The result has the outcome at each client. It also has a failure for each member that did not list its clients. At a client,
    /// <see cref="MessageContext.Sender"/> is the member that forwarded the message. Messages that are sent at the same time can arrive in any order.
    /// Requests, <see cref="Random"/> and <see cref="RoundRobin"/> cannot use this target: the call throws <see cref="NotSupportedException"/>.
    /// </remarks>
    public static Target Clients { get; } = new AllClients();

    /// <summary>
    /// Creates a target for one node, or for a client that is connected to this node. If the node is unknown or not present, the outcome is
    /// <see cref="SendOutcome.Unreachable"/> or <see cref="SendOutcome.Left"/>.
    /// </summary>
    /// <param name="id">The identity of the node.</param>
    /// <returns>The target.</returns>
    public static Target Node(NodeId id) => new SingleNode(id);

    /// <summary>
    /// Creates a target for several nodes. For a node that is unknown or not present, the outcome is <see cref="SendOutcome.Unreachable"/> or
    /// <see cref="SendOutcome.Left"/>.
    /// </summary>
    /// <param name="ids">The identities of the nodes. Duplicates are ignored.</param>
    /// <returns>The target.</returns>
    public static Target Nodes(params IEnumerable<NodeId> ids)
    {
        ArgumentNullException.ThrowIfNull(ids);
        return new NodeList([.. ids]);
    }

    /// <summary>Gets a target for all Orleans silos, including the sender's own.</summary>
    /// <remarks>It selects no client, and no member without a silo. In a <c>GossipTestCluster</c>, each member stands for a silo.</remarks>
    /// <returns>The target.</returns>
    public static Target Silos() => SiloGroup.Whole;

    /// <summary>Creates a target for all Orleans silos with a tag, including the sender's own.</summary>
    /// <remarks><inheritdoc cref="Silos()" path="/remarks/node()"/></remarks>
    /// <param name="tag">The tag, which is case-sensitive.</param>
    /// <returns>The target.</returns>
    /// <exception cref="ArgumentException"><paramref name="tag"/> is null or empty.</exception>
    public static Target Silos(string tag)
    {
        ArgumentException.ThrowIfNullOrEmpty(tag);
        return new SiloGroup(tag);
    }

    /// <summary>
    /// Leaves out the sender, and selects all other present members with a tag. In Orleans, use <see cref="Silos(string)"/>, which includes the sender.
    /// </summary>
    /// <param name="tag">The tag, which is case-sensitive.</param>
    /// <returns>The target.</returns>
    /// <exception cref="ArgumentException"><paramref name="tag"/> is null or empty.</exception>
    public static Target Tag(string tag)
    {
        ArgumentException.ThrowIfNullOrEmpty(tag);
        return new TaggedGroup(tag);
    }

    /// <summary>Leaves out the sender, and selects all other present members with at least one of several tags. Each gets the message once.</summary>
    /// <param name="tags">The tags, which are case-sensitive.</param>
    /// <returns>The target.</returns>
    public static Target AnyOfTags(params IEnumerable<string> tags)
    {
        ArgumentNullException.ThrowIfNull(tags);
        var any = tags.ToImmutableArray();
        return new FilteredGroup(member => any.Any(member.HasTag), () => string.Join(" or ", any));
    }

    /// <summary>Leaves out the sender, and selects all other present members whose tags satisfy an expression.</summary>
    /// <param name="expression">The expression, such as <c>web &amp; !canary | admin</c>. See <see cref="TagExpression"/>.</param>
    /// <returns>The target.</returns>
    /// <exception cref="TagExpressionException">The text is not a valid expression.</exception>
    public static Target Matching(string expression) => Matching(TagExpression.Parse(expression));

    /// <summary>Leaves out the sender, and selects all other present members whose tags satisfy an expression.</summary>
    /// <param name="expression">The expression.</param>
    /// <returns>The target.</returns>
    public static Target Matching(TagExpression expression)
    {
        ArgumentNullException.ThrowIfNull(expression);
        return new FilteredGroup(expression.Matches, expression.ToString);
    }

    /// <summary>Leaves out the sender, and selects all other present members whose metadata satisfies all filters.</summary>
    /// <param name="filters">The filters. If there are none, the target selects all other present members.</param>
    /// <returns>The target.</returns>
    public static Target Matching(params IEnumerable<MetadataFilter> filters)
    {
        ArgumentNullException.ThrowIfNull(filters);
        var all = filters.ToImmutableArray();
        return new FilteredGroup(member => all.All(filter => filter.Matches(member)));
    }

    /// <summary>
    /// Creates a target that picks one random member of another target for each message. Combine it with <see cref="Silos(string)"/> or
    /// <see cref="Tag"/> to spread work over all members with a tag.
    /// </summary>
    /// <remarks>A suspected or leaving member, or a silo that starts, stops or is cordoned, is picked only if no other is available.</remarks>
    /// <param name="among">The members to choose from.</param>
    /// <returns>The target. If there is no member to pick, a send returns an empty result.</returns>
    public static Target Random(Target among)
    {
        ArgumentNullException.ThrowIfNull(among);
        return LoadBalancedTarget.Create(among, RandomStrategy.Instance);
    }

    /// <summary>
    /// Creates a target that picks the members of another target in turn, one for each message. Keep and reuse the target, because it holds the
    /// round-robin position.
    /// </summary>
    /// <param name="among">The members to choose from.</param>
    /// <returns>The target.</returns>
    public static Target RoundRobin(Target among)
    {
        ArgumentNullException.ThrowIfNull(among);
        return LoadBalancedTarget.Create(among, new RoundRobinStrategy());
    }

    /// <summary>Creates a target that picks a lightly loaded member of another target for each message, by a number in the members' metadata.</summary>
    /// <remarks>
    /// That number is seconds old. So the sender adds its own recent choices, and takes the better of two random members. A member without the number comes
    /// after those with it, and before a cordoned silo or a suspect. If a member refuses the message, the next one gets it.
    /// </remarks>
    /// <param name="key">The key of the number, such as a count of jobs. Lower means less loaded.</param>
    /// <param name="among">The members to choose from.</param>
    /// <returns>The target. If there is no member to pick, a send returns an empty result.</returns>
    /// <exception cref="ArgumentException"><paramref name="key"/> is null or empty.</exception>
    public static Target Least(string key, Target among)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        ArgumentNullException.ThrowIfNull(among);
        return LoadBalancedTarget.Create(among, new LeastLoadedStrategy(key));
    }

    /// <summary>Creates a target for the node that leads an election, such as that of <c>AddGossipLeaderService</c>. That can be the sender.</summary>
    /// <remarks>
    /// A node that no longer leads refuses the message, and its successor gets it. The call waits up to its timeout for a leader that has a handler. A message
    /// that a crashed leader may have handled is not sent again, unless it is a request that <see cref="RequestOptions.IsIdempotent"/>. Delivery is always
    /// reliable. Only members can reach a leader that is a client.
    /// </remarks>
    /// <param name="election">The name of the election.</param>
    /// <returns>The target. If no node leads until the timeout, a send returns an empty result.</returns>
    /// <exception cref="ArgumentException"><paramref name="election"/> is null, empty, or longer than the name of a lock can be.</exception>
    public static Target Leader(string election)
    {
        ArgumentException.ThrowIfNullOrEmpty(election);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Encoding.UTF8.GetByteCount(election), LeaderTarget.MaxNameBytes, nameof(election));
        return new LeaderTarget(election, conditions: []);
    }

    /// <summary>
    /// Creates a target for the member that owns a key. All messages for one key then go to one node, as long as the members stay the same.
    /// <b>That can be the sender itself</b>, whose handler then gets the message.
    /// </summary>
    /// <remarks>Two nodes can name different owners for a moment: see <see cref="KeyOwners"/>.</remarks>
    /// <param name="key">The key, such as the id of a customer; case-sensitive.</param>
    /// <param name="tag">Only members with this tag own keys. Default: all members.</param>
    /// <returns>The target. If no member has the tag, a send returns an empty result.</returns>
    /// <exception cref="ArgumentException"><paramref name="key"/> is null, or <paramref name="tag"/> is empty.</exception>
    public static Target Owner(string key, string? tag = null) => Owners(key, count: 1, tag);

    /// <summary>Creates a target for the first owners of a key, for data that has several copies. The sender can be one of them.</summary>
    /// <param name="key">The key; case-sensitive.</param>
    /// <param name="count">The number of owners, at least 1.</param>
    /// <param name="tag">Only members with this tag own keys. Default: all members.</param>
    /// <returns>The target. It has fewer members if fewer exist.</returns>
    /// <exception cref="ArgumentException"><paramref name="key"/> is null, <paramref name="count"/> is below 1, or <paramref name="tag"/> is empty.</exception>
    public static Target Owners(string key, int count, string? tag = null)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
        return tag is "" ? throw new ArgumentException("A tag cannot be empty. Pass null for all members.", nameof(tag)) : new KeyOwner(key, count, tag);
    }

    /// <summary>
    /// Gets a target that also selects the sender, if the sender matches. Use it in grains and in other code that can run on any node, so that the result does
    /// not depend on where it runs. The sender's own handler gets a copy of the message, as if from another node.
    /// </summary>
    /// <example><c>Target.Tag("web").IncludingSelf()</c>, or <c>Target.Random(Target.Tag("web").IncludingSelf())</c> for any one</example>
    /// <returns>The target. A client is no member, so no tag or filter selects it.</returns>
    public Target IncludingSelf() => MayIncludeSender ? this : _withSender ??= AddSender();

    /// <summary>Narrows the target to the members with a value in their metadata. The target's other rules stay.</summary>
    /// <remarks>
    /// The sender's view decides, which can be a few seconds old. A target that picks one member picks among those that match. The <see cref="Owner"/> and
    /// the <see cref="Leader"/> stay the same nodes, and get the message only if they match.
    /// </remarks>
    /// <example><c>Target.Silos("match").Where("region", "eu")</c></example>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <param name="value">The value as text, which is case-sensitive.</param>
    /// <returns>The target. If no member matches, a send returns an empty result.</returns>
    /// <exception cref="ArgumentException">The key is empty.</exception>
    public Target Where(string key, string value) => Narrow(new MemberCondition(MetadataFilter.IsEqual(key, value)));

    /// <summary>Narrows the target to the members whose metadata satisfies all filters. The target's other rules stay.</summary>
    /// <remarks><inheritdoc cref="Where(string, string)" path="/remarks/node()"/></remarks>
    /// <param name="filters">The filters.</param>
    /// <returns>The target. If no member matches, a send returns an empty result.</returns>
    public Target Where(params IEnumerable<MetadataFilter> filters)
    {
        ArgumentNullException.ThrowIfNull(filters);
        return filters.Aggregate(this, static (target, filter) => target.Narrow(new MemberCondition(filter)));
    }

    /// <summary>Narrows the target to the members that meet a condition. The target's other rules stay.</summary>
    /// <remarks><inheritdoc cref="Where(string, string)" path="/remarks/node()"/></remarks>
    /// <param name="predicate">The condition. It runs for each member at each send, so it may depend on other state, and should be quick.</param>
    /// <param name="description">The condition's text in errors. The compiler supplies it.</param>
    /// <returns>The target. If no member matches, a send returns an empty result.</returns>
    public Target Where(Func<ClusterMember, bool> predicate, [CallerArgumentExpression(nameof(predicate))] string description = "")
    {
        ArgumentNullException.ThrowIfNull(predicate);
        return Narrow(new MemberCondition(predicate, description));
    }

    internal bool IsAll => this == All || this is GroupWithSender { IsOfAll: true };

    internal bool IsSingleNode => this is SingleNode;

    internal virtual bool MayIncludeSender => false;

    /// <summary>The node id if the target was created with <see cref="Node"/>, otherwise the default value.</summary>
    internal virtual NodeId SingleNodeId => default;

    /// <summary>Whether the target stands for all members that meet a condition, and not for certain ones.</summary>
    internal virtual bool IsGroup => false;

    /// <summary>What the target selects by, or null if that would not explain an empty result.</summary>
    internal virtual SelectorDescription? SelectorDescription => null;

    /// <summary>
    /// Equal for targets that select the same members of a view, because programs create them again for each message. Null if the view alone does not decide.
    /// </summary>
    internal virtual object? CacheKey => null;

    /// <summary>All recipients of which the target would choose. Resolving them counts as no choice.</summary>
    internal virtual Target Candidates => this;

    /// <summary>
    /// Gets the recipients of a message: members, and any connected clients that the target lists by id. A target that depends only on the view keeps the
    /// result in the cache.
    /// </summary>
    internal virtual ImmutableArray<Recipient> Resolve(INodeContext host, RoutingSnapshot routing, RecipientCache cache) =>
        [.. Select(routing).Select(recipient => recipient.ResolveClient(host.Clients))];

    /// <summary>Gets the same target without a node.</summary>
    internal virtual Target Without(NodeId id) => new RemainingTarget(this, id);

    /// <summary>Gets the recipients. Except for the owners of a key, they are ordered by node id.</summary>
    internal abstract IEnumerable<Recipient> Select(RoutingSnapshot routing);

    internal virtual Target Narrow(MemberCondition condition) => new FilteredTarget(this, condition);

    private protected virtual Target AddSender() => this;

    /// <summary>A recipient. <paramref name="Member"/> is null when the node is unknown, or is a client that is connected to this node.</summary>
    internal readonly record struct Recipient(NodeInstance Instance, ClusterMember? Member, bool IsClient = false)
    {
        public Recipient(ClusterMember member)
            : this(member.Instance, member)
        {
        }

        public Recipient(UndiscoveredSilo silo)
            : this(silo.Instance, Member: null) => Undiscovered = silo;

        public RoutingState RoutingState { get; private init; }

        /// <summary>The silo that this recipient stands for, if gossip has not found its node.</summary>
        public UndiscoveredSilo? Undiscovered { get; }

        /// <summary>Null if the recipient is never chosen as any one of a group: it is dead, has left or is no member.</summary>
        public RoutingPreference? Preference => Member is { IsPresent: true } ? RoutingState.PreferenceFor(Member) : null;

        /// <summary>The endpoint of the recipient. Valid only if <see cref="Refusal"/> is null.</summary>
        public NodeEndpoint Endpoint => IsClient ? NodeEndpoint.NotListening : Member!.Endpoint;

        /// <summary>The reason why nothing can be sent to the recipient, or null.</summary>
        public Answer? Refusal => Member switch
        {
            null when IsClient => null,
            null => new Answer(SendOutcome.Unreachable, Undiscovered?.Error ?? "the node is not known"),
            { IsPresent: false } member => new Answer(SendOutcome.Left, $"the member's state is {member.State}"),
            _ => null,
        };

        /// <summary>
        /// Whether <see cref="Refusal"/> is null. This check is cheaper, because it does not build the large <see cref="Answer"/> struct.
        /// </summary>
        public bool IsPresent => Member?.IsPresent ?? IsClient;

        public bool IsLocal => Member is { IsLocal: true };

        public Target ToTarget() => IsLocal ? new SenderItself() : Node(Instance.Id);

        /// <summary>Finds a node by gossip alone, so it has no <see cref="RoutingState"/>.</summary>
        public static Recipient InView(ClusterView view, NodeId id) =>
            view.Find(id) is { } member ? new Recipient(member) : new Recipient(new NodeInstance(id, 0), null);

        public static Recipient Of(RoutingSnapshot routing, ClusterMember member) => new(member) { RoutingState = routing.StateOf(member) };

        public static Recipient Of(RoutingSnapshot routing, NodeId id)
        {
            if (routing.View.Find(id) is { } member)
            {
                return Of(routing, member);
            }

            return routing.FindUndiscovered(id) is { } silo ? new Recipient(silo) : new Recipient(new NodeInstance(id, 0), null);
        }

        /// <summary>Looks up an unknown recipient among the connected clients, because the cluster view does not contain clients.</summary>
        public Recipient ResolveClient(IClientLinks clients) =>
            Member is null && clients.Find(Instance.Id) is { } client ? new Recipient(client, null, IsClient: true) : this;
    }

    /// <summary>This node, when a target has chosen it. A target with this node's id selects nothing.</summary>
    internal sealed class SenderItself : Target
    {
        internal override bool MayIncludeSender => true;

        internal override IEnumerable<Recipient> Select(RoutingSnapshot routing) => [new Recipient(routing.View.Local)];
    }

    private sealed class KeyOwner(string key, int count, string? tag) : Target
    {
        internal override bool MayIncludeSender => true;

        internal override SelectorDescription? SelectorDescription => tag is null ? null : new TagSelectorDescription(tag);

        // The owners must be those that the node's own view names.
        internal override IEnumerable<Recipient> Select(RoutingSnapshot routing) =>
            routing.ByGossip.View.GetOwners(tag).Find(key, count).Select(static owner => new Recipient(owner));

        internal override ImmutableArray<Recipient> Resolve(INodeContext host, RoutingSnapshot routing, RecipientCache cache) => [.. Select(routing)];
    }

    private sealed class AllClients : Target
    {
        internal override IEnumerable<Recipient> Select(RoutingSnapshot routing) => throw new NotSupportedException(
            "Target.Clients works only with SendAsync, and not inside another target. To reach single clients, use the ids in GossipNode.Clients.");
    }

    private sealed class SingleNode(NodeId id) : Target
    {
        internal override NodeId SingleNodeId => id;

        internal override IEnumerable<Recipient> Select(RoutingSnapshot routing) => id == routing.View.Local.Id ? [] : [Recipient.Of(routing, id)];

        private protected override Target AddSender() => new NodeList([id], withSender: true);
    }

    private sealed class NodeList(ImmutableSortedSet<NodeId> ids, bool withSender = false) : Target
    {
        internal override bool MayIncludeSender => withSender;

        private protected override Target AddSender() => new NodeList(ids, withSender: true);

        internal override IEnumerable<Recipient> Select(RoutingSnapshot routing)
        {
            foreach (var id in ids)
            {
                if (withSender || id != routing.View.Local.Id)
                {
                    yield return Recipient.Of(routing, id);
                }
            }
        }
    }
}
