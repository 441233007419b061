using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Runtime;

/// <summary>
/// A feature as its node sees it. A feature implements only the members that it needs. The methods that begin with "On" are called by threads that read the
/// network or run the membership engine, so they must not block.
/// </summary>
internal interface INodeService
{
    /// <summary>The kind of the packets that the <see cref="PacketDispatcher"/> passes to this service, or null.</summary>
    PacketKind? Packets => null;

    /// <summary>Whether a thread works for the service, or is about to. A virtual clock does not advance while this is true.</summary>
    bool IsBusy => false;

    /// <summary>Called once, when the node has tried its seeds.</summary>
    void Start()
    {
    }

    void OnViewChanged(ClusterView view)
    {
    }

    /// <summary>Handles a decrypted packet of this cluster, whose body may be any bytes. The connection is null for a datagram.</summary>
    void OnPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection)
    {
    }

    /// <summary>Handles a packet of the service's kind that could not be sent.</summary>
    void OnUndeliverable(NodeEndpoint to, ReadOnlySpan<byte> packet)
    {
    }

    /// <summary>Handles what another node passed to <see cref="INodeContext.TryBroadcastAsync"/>.</summary>
    void OnBroadcast(NodeInstance origin, ReadOnlySpan<byte> envelope)
    {
    }

    /// <summary>Handles a node that has a table, and has reached this node before it has one.</summary>
    void OnCalled(NodeEndpoint from)
    {
    }

    /// <inheritdoc cref="EngineEventKind.RivalJoined"/>
    void OnRivalJoined(ConflictingTable rival)
    {
    }

    void OnLinkEvent(LinkEvent linkEvent)
    {
    }

    /// <inheritdoc cref="ITransportSink.OnReplaced"/>
    void OnConnectionReplaced(NodeInstance peer, NodeEndpoint endpoint)
    {
    }

    /// <summary>Frees the state of <see cref="ClientExpiry"/>. They may still return, so the numbers that detect their duplicates must stay.</summary>
    void Forget(IReadOnlySet<NodeInstance> nodes)
    {
    }

    /// <summary>Refuses new work because the node stops, and waits for running work until the deadline. Never throws.</summary>
    Task DrainAsync(CancellationToken deadline) => Task.CompletedTask;

    /// <summary>Hands over what other members depend on, before the node leaves the cluster. Never throws.</summary>
    Task LeaveAsync(CancellationToken deadline) => Task.CompletedTask;

    /// <summary>Called when a node that has left joins again.</summary>
    void Rejoin()
    {
    }
}

/// <summary>A change of a link to another node.</summary>
internal readonly record struct LinkEvent(LinkEventKind Kind, NodeEndpoint Peer, ITransportConnection Connection)
{
    /// <summary>The node that has sent on a closed connection, if any has.</summary>
    public NodeInstance? Node { get; init; }
}

internal enum LinkEventKind
{
    /// <summary>A connection has ended. No further frame arrives on it.</summary>
    Closed,

    /// <summary>A connection's send queue has room for bulk data again.</summary>
    HasRoom,
}
