using System.Net;
using Gossip.Primitives;
using Gossip.Transport;
using Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>
/// All that a feature may use of its node. The other direction is <see cref="INodeService"/>. A feature can be created before the node starts; until then,
/// the members that need an identity or a network throw <see cref="GossipStateException"/>. Thread-safe.
/// </summary>
internal interface INodeContext
{
    GossipNodeState State { get; }

    NodeInstance Self { get; }

    /// <summary>The address at which other nodes reach this one.</summary>
    NodeEndpoint Endpoint { get; }

    /// <summary>The latest view of the cluster.</summary>
    ClusterView View { get; }

    /// <summary>The views of the cluster, from <see cref="ClusterView.Empty"/> before the start until the node stops.</summary>
    ObservableValue<ClusterView> Views { get; }

    /// <summary>Whether members receive what this node announces by gossip. False for a client.</summary>
    bool SpreadsMetadata { get; }

    /// <inheritdoc cref="SeedRetry.LastFailure"/>
    JoinResult? LastFailedJoin { get; }

    /// <inheritdoc cref="SeedStatus.FindSilentHalf"/>
    IReadOnlyList<string> SilentSeeds => [];

    /// <inheritdoc cref="Swim.TableAges.GetLowestAge"/>
    TimeSpan? LowestTableAge => null;

    ulong ClusterHash { get; }

    ITransport Transport { get; }

    IClientLinks Clients { get; }

    ClientDirectory ClientDirectory { get; }

    /// <summary>The largest datagram in bytes, including the packet header.</summary>
    int MaxDatagramSize { get; }

    /// <summary>Whether packets may be relayed through other members. False with TLS, whose certificate would identify the relay and not the sender.</summary>
    bool MayRelay { get; }

    /// <summary>The node's clock. An exception of one of its timers stops the node, and not the process.</summary>
    TimeProvider TimeProvider { get; }

    BackgroundExceptionHandler Guard { get; }

    /// <summary>The clock that times the work of threads. It is the real one, also in a node with a virtual clock, unless the machine is simulated.</summary>
    TimeProvider ThreadTime { get; }

    /// <summary>The logger of the node. It never throws.</summary>
    ILogger Logger { get; }

    INodeHooks Hooks { get; }

    NodeMeter Meter { get; }

    /// <summary>Cancelled when the node shuts down.</summary>
    CancellationToken Stopped { get; }

    /// <summary>Throws <see cref="GossipStateException"/> if the node has not started, has left the cluster, or has stopped.</summary>
    void ThrowIfNotMember();

    /// <summary>Gets the header for a packet of kind <see cref="PacketKind.Data"/> from this node.</summary>
    PacketHeader Header();

    /// <summary>Runs work on another thread. Its exception stops the node.</summary>
    void Defer(IThreadPoolWorkItem work);

    /// <summary>
    /// Gossips one of the library's own values, which members read from <see cref="ClusterMember.SystemMetadata"/>. It replaces the previous value for the key.
    /// Null removes the key.
    /// </summary>
    Task AnnounceAsync(string key, MetadataValue? value, CancellationToken cancellationToken);

    /// <summary>Asks a member for the members and metadata that this node lacks. They arrive later, in <see cref="Views"/>.</summary>
    void RequestViewFrom(NodeInstance member);

    /// <summary>
    /// Spreads bytes to all members by gossip, which may keep a reference to the memory. They arrive in <see cref="INodeService.OnBroadcast"/>. Returns false,
    /// without sending, on a client, or if the bytes are too many for a rumour and the node keeps no broadcasts.
    /// </summary>
    ValueTask<bool> TryBroadcastAsync(ReadOnlyMemory<byte> envelope, CancellationToken cancellationToken);
}

/// <summary>Sends to clients. A client does not appear in the cluster view, and can be reached only over a connection that it opened. Thread-safe.</summary>
internal interface IClientLinks
{
    /// <summary>Gets the id and generation of a connected client. Returns null if the client has no open connection.</summary>
    NodeInstance? Find(NodeId id);

    /// <summary>
    /// Sends on the connection that a client used last. Returns false when the client has no connection, or when the connection's queue is full.
    /// </summary>
    bool TrySend(NodeInstance to, ReadOnlySpan<byte> packet);

    /// <summary>Gets the remote addresses of a node's connections that have a socket, oldest first.</summary>
    IReadOnlyList<IPAddress> AddressesOf(NodeInstance node) => [];
}
