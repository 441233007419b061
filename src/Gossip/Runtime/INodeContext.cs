using Gossip.Messaging;
using Gossip.Transport;
using Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>The services that messaging needs from its node. Thread-safe.</summary>
internal interface INodeContext
{
    /// <summary>The latest view of the cluster. The node calls <c>OnViewChanged</c> when the view changes.</summary>
    ClusterView View { get; }

    NodeInstance Self { get; }

    /// <summary>Throws <see cref="GossipStateException"/> if the node has not started, has left the cluster, or has stopped.</summary>
    void ThrowIfNotMember();

    ulong ClusterHash { get; }

    /// <summary>The protocol version that the node writes.</summary>
    byte Version => PacketHeader.CurrentVersion;

    /// <summary>Gets the header that starts every message packet from this node.</summary>
    PacketHeader Header() => new(Version, PacketKind.Data, KeyId: 0, ClusterHash, Self);

    ITransport Transport { get; }

    IBroadcastLink Broadcasts { get; }

    IClientLinks Clients { get; }

    /// <summary>The hooks that receive events.</summary>
    INodeHooks Hooks => NoHooks.Instance;

    /// <summary>The metrics for application messages, or null if there are none.</summary>
    MessagingInstruments? Instruments => null;

    TimeProvider TimeProvider { get; }

    /// <summary>The logger of the node. It never throws.</summary>
    ILogger Logger { get; }

    /// <summary>
    /// Whether messages may be relayed through other members. False with TLS, because the connection's certificate would identify the relay and not the
    /// sender.
    /// </summary>
    bool MayRelay => true;

    /// <summary>Runs work on another thread.</summary>
    void Defer(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    /// <summary>Whether members receive what this node announces by gossip. False for a client.</summary>
    bool SpreadsFacts => true;

    /// <summary>
    /// Announces a value to all members by gossip. The value replaces the previous one for this key. Members read it from
    /// <see cref="ClusterMember.SystemFacts"/>.
    /// </summary>
    Task AnnounceAsync(string key, MetadataValue value, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>The largest datagram in bytes, including the packet header.</summary>
    int MaxDatagramSize { get; }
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
}

/// <summary>Spreads best-effort broadcasts by gossip.</summary>
internal interface IBroadcastLink
{
    /// <summary>
    /// Sends an encoded message to all members, which receive it in <c>OnBroadcast</c>. The link may keep a reference to the memory.
    /// Returns false, without sending, if this node is a client. Also returns false if the message is too large for a rumour and
    /// <see cref="MessagingOptions.BroadcastWindow"/> is 0.
    /// </summary>
    ValueTask<bool> TryBroadcastAsync(ReadOnlyMemory<byte> envelope, CancellationToken cancellationToken);
}
