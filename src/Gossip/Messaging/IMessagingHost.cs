using Gossip.Transport;
using Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging;

/// <summary>The functions of the node that messaging needs. Thread-safe.</summary>
internal interface IMessagingHost
{
    /// <summary>The latest view. The node reports a new one with <see cref="GossipMessaging.OnViewChanged"/>.</summary>
    ClusterView View { get; }

    NodeInstance Self { get; }

    /// <summary>Throws <see cref="GossipStateException"/> unless the node is a member or client of a cluster.</summary>
    void ThrowIfNotMember();

    ulong ClusterHash { get; }

    /// <summary>The protocol version that the node writes.</summary>
    byte Version => PacketHeader.CurrentVersion;

    ITransport Transport { get; }

    IBroadcastLink Broadcasts { get; }

    IClientLinks Clients { get; }

    /// <summary>The hooks that receive events.</summary>
    IMessagingHooks Hooks => NoHooks.Instance;

    /// <summary>Measures users' messages. Null for none.</summary>
    MessagingInstruments? Instruments => null;

    TimeProvider TimeProvider { get; }

    /// <summary>The logger of the node. It never throws.</summary>
    ILogger Logger { get; }

    /// <summary>Whether other members may relay messages to this node. False when each connection proves the identity of its sender.</summary>
    bool MayRelay => true;

    /// <summary>Runs work on another thread.</summary>
    void Defer(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    /// <summary>Whether members receive what this node announces by gossip. False for a client.</summary>
    bool SpreadsFacts => true;

    /// <summary>
    /// Announces a value to all members by gossip. It replaces the earlier value of the key, and members read it in
    /// <see cref="ClusterMember.SystemFacts"/>.
    /// </summary>
    Task AnnounceAsync(string key, MetadataValue value, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>The largest datagram in bytes, including the packet header.</summary>
    int MaxDatagramSize { get; }
}

/// <summary>Sends to clients, which are in no view and can be reached only through connections that they dialled. Thread-safe.</summary>
internal interface IClientLinks
{
    /// <summary>Finds the process start of a client with an open connection, or null.</summary>
    NodeInstance? Find(NodeId id);

    /// <summary>Sends on the connection that a client used last. Returns false when there is none, or when its queue is full.</summary>
    bool TrySend(NodeInstance to, ReadOnlySpan<byte> packet);
}

/// <summary>Spreads best-effort broadcasts by gossip.</summary>
internal interface IBroadcastLink
{
    /// <summary>
    /// Sends an envelope to all members, which receive it by <see cref="GossipMessaging.OnBroadcast"/>. The link may keep the memory. Returns false,
    /// without sending, when this node is a client, or when the envelope is too large for a rumour and nodes keep no broadcasts.
    /// </summary>
    ValueTask<bool> TryBroadcastAsync(ReadOnlyMemory<byte> envelope, CancellationToken cancellationToken);
}

internal static class MessagingHostExtensions
{
    /// <summary>The header of all message packets of this node.</summary>
    public static PacketHeader Header(this IMessagingHost host) =>
        new(host.Version, PacketKind.Data, KeyId: 0, host.ClusterHash, host.Self);
}
