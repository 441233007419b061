using System.Net;
using Gossip.Codecs;
using Gossip.Messaging;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip;

/// <summary>Lets an <see cref="IMessageHost"/> decide which silos get the application's messages. For the Orleans provider, and not for applications.</summary>
internal sealed class MessageHostLink
{
    /// <summary>A silo without gossip, or behind a blocked port, is never found.</summary>
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(2);

    private readonly INodeContext _node;
    private readonly SiloDirectory _directory;
    private readonly ServingAnnouncer _signals;
    private readonly SilentSiloRequests _silences;
    private readonly Func<CancellationToken, Task>? _beforeServing;
    private TaskCompletionSource _deathNotice = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary><paramref name="beforeServing"/> starts the subscriptions that must exist when the silo begins to serve.</summary>
    internal MessageHostLink(INodeContext node, MessagingService messaging, ISubscriptionExchange subscriptions, Func<CancellationToken, Task>? beforeServing)
    {
        _node = node;
        _directory = messaging.Silos;
        _beforeServing = beforeServing;
        var requests = new SiloNoticeTransport(node, messaging);
        var notices = new SiloNoticeBroadcaster(node, _directory, subscriptions, requests.SendAsync);
        requests.Serve(notices);
        _signals = new ServingAnnouncer(node, notices);
        _silences = new SilentSiloRequests(messaging);
        _silences.Serve();
    }

    /// <summary>The members whose silos have neither left nor been declared dead by Orleans. It is the same object until they change.</summary>
    public IReadOnlyList<ClusterMember> Silos => _directory.Routing.LivingSilos;

    /// <summary>The other members of the latest view that had any. A client that reaches none of them forgets them at once.</summary>
    public IEnumerable<ClusterMember> LatestMembers => _directory.LatestMembers;

    /// <inheritdoc cref="RoutingSnapshot.Undiscovered"/>
    internal IReadOnlyList<UndiscoveredSilo> Undiscovered => _directory.Routing.Undiscovered;

    /// <summary>Gets all forms of a payload as bytes, so that a grain call can carry them. Null if the payload has only the form that it shows.</summary>
    public static byte[]? Pack(MessagePayload payload) => payload.Bundle is { } bundle ? BundleFormat.Encode(bundle).ToArray() : null;

    /// <summary>Reverses <see cref="Pack"/>.</summary>
    public static MessagePayload Unpack(byte[] packed) => BundleFormat.Open(BundleFormat.Kind, packed);

    /// <summary>Names a public member that Orleans' serializer would leave out of a value of a type, or returns null.</summary>
    public static string? FindMemberWithoutId(Type type)
    {
        ArgumentNullException.ThrowIfNull(type);
        return ValueLayout.FindWithoutId(type)?.ToString();
    }

    /// <summary>Creates a target for one silo, which can be the sender's own.</summary>
    /// <param name="address">The value of the silo's metadata key <c>orleans.silo</c>.</param>
    public static Target TargetOf(string address)
    {
        ArgumentException.ThrowIfNullOrEmpty(address);
        return new SingleSilo(address);
    }

    /// <summary>Whether this node has found a member, but has not yet received all the metadata that the member had then.</summary>
    public static bool LacksMetadata(ClusterMember member)
    {
        ArgumentNullException.ThrowIfNull(member);
        return member.LacksMetadata;
    }

    /// <summary>Gets the name that Orleans has for a member's silo, without control characters. Null if the member has announced none.</summary>
    public static string? SiloNameOf(ClusterMember member)
    {
        ArgumentNullException.ThrowIfNull(member);
        return SiloNameMetadata.Read(member);
    }

    /// <summary>Gets the addresses at the other end of this node's open connections with a member.</summary>
    public IReadOnlyList<IPAddress> ConnectedAddressesOf(ClusterMember member)
    {
        ArgumentNullException.ThrowIfNull(member);
        return _node.State == GossipNodeState.Running ? _node.Clients.AddressesOf(member.Instance) : [];
    }

    /// <summary>Gossips the name that Orleans has for this node's silo, unless it is blank or longer than 128 bytes.</summary>
    /// <exception cref="GossipException">The node is not running, or its metadata is full.</exception>
    public Task AnnounceSiloNameAsync(string? name, CancellationToken cancellationToken) => SiloNameMetadata.AnnounceAsync(_node, name, cancellationToken);

    /// <inheritdoc cref="SiloGateways.AnnounceAsync"/>
    public Task AnnounceGatewayAsync(IPEndPoint gateway, CancellationToken cancellationToken) => SiloGateways.AnnounceAsync(_node, gateway, cancellationToken);

    /// <inheritdoc cref="SilentSiloRequests.AskAsync"/>
    public Task<IReadOnlyList<SilentSilo>> FindSilentSilosAsync(CancellationToken cancellationToken) => _silences.AskAsync(cancellationToken);

    /// <summary>Sets the node's copy of Orleans' membership.</summary>
    /// <param name="states">The state of each silo, by the value of its metadata key <c>orleans.silo</c>. Do not change it afterwards.</param>
    public void Follow(IReadOnlyDictionary<string, MessageHostState> states)
    {
        ArgumentNullException.ThrowIfNull(states);
        _directory.TakeMembership(states);
    }

    /// <summary>Records why Orleans' membership cannot be read, until the next <see cref="Follow"/>.</summary>
    /// <param name="cause">The text of the <see cref="MemberUnreachableException"/> that the application's calls throw while the node knows no silo.</param>
    public void ReportMembershipFailure(string cause)
    {
        ArgumentException.ThrowIfNullOrEmpty(cause);
        _directory.TakeMembershipFailure(cause);
    }

    /// <summary>Waits until another silo says that Orleans has declared this silo dead. It repeats that while this silo runs.</summary>
    public Task WaitForDeathNoticeAsync(CancellationToken cancellationToken) => Volatile.Read(ref _deathNotice).Task.WaitAsync(cancellationToken);

    /// <summary>Makes all senders wait for this node from now on. Call it just before the silo becomes active. An unresponsive node delays it by 2 s.</summary>
    public async Task BeginServingAsync(CancellationToken cancellationToken)
    {
        if (_beforeServing is not null)
        {
            await _beforeServing(cancellationToken).ConfigureAwait(false);
        }

        await _signals.AnnounceServingAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits until gossip has found each silo that Orleans lists as active, or for 2 s. A send would report the others as unreachable.</summary>
    public async Task FindActiveSilosAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(SearchTimeout, _node.TimeProvider);
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        Task found = _node.Views.WaitForAsync(_ => _directory.Routing.Undiscovered.IsEmpty, wait.Token);
        await found.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Makes all senders continue without this node. Call it before the handlers close. An unresponsive node delays it by 2 s.</summary>
    public Task EndServingAsync(CancellationToken cancellationToken) => _signals.AnnounceStoppingAsync(cancellationToken);

    internal void OnDeathNotice() => Interlocked.Exchange(ref _deathNotice, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
}
