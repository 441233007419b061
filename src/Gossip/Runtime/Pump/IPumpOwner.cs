using Gossip.Engine;
using Gossip.Primitives;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Runtime;

/// <summary>
/// Receives the events of the pump, the processing loop that runs the membership engine. The methods must not block. They are called from that loop ("on the
/// pump"), unless their comments say otherwise.
/// </summary>
internal interface IPumpOwner
{
    /// <summary>Handles a received packet with users' messages. Not called on the pump.</summary>
    void OnDataPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection);

    /// <summary>Handles a packet with users' messages that could not be sent. Not called on the pump.</summary>
    void OnDataUndeliverable(in NodeEndpoint to, ReadOnlySpan<byte> packet);

    /// <summary>Handles a received frame of a user's byte stream. Not called on the pump.</summary>
    void OnStreamPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection connection)
    {
        // Optional: an owner without byte streams does not need it.
    }

    /// <summary>Handles a stream frame that could not be sent. Not called on the pump.</summary>
    void OnStreamUndeliverable(ReadOnlySpan<byte> packet)
    {
        // Optional, as above.
    }

    /// <summary>Called when a connection's send queue has room for stream data again. Not called on the pump.</summary>
    void OnRoom(ITransportConnection connection)
    {
        // Optional, as above.
    }

    /// <summary>Handles the end of a connection. No further frame arrives on it. Not called on the pump.</summary>
    void OnConnectionEnded(ITransportConnection connection)
    {
        // Optional, as above.
    }

    /// <summary>Handles a received frame of the agreement (consensus) protocol. Not called on the pump.</summary>
    void OnAgreementPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection connection)
    {
        // Optional: an owner without a table does not need it.
    }

    /// <summary>Called when an agreement frame could not be sent to a peer, or a connection to the peer has ended. Not called on the pump.</summary>
    void OnPeerUnreachable(in NodeEndpoint peer)
    {
        // Optional, as above.
    }

    /// <summary>Reports why a frame could not be sent. Called on the pump, just before the engine fails the pending joins through that peer.</summary>
    void OnUndeliverable(in NodeEndpoint peer, Exception? error)
    {
        // Optional: the membership engine does not depend on it.
    }

    /// <summary>Handles a failed TLS connection. <paramref name="dialled"/> is the default value if the other side dialled. Not called on the pump.</summary>
    void OnTlsRefused(in NodeEndpoint dialled, TlsRefusedException reason)
    {
        // Optional, as above.
    }

    /// <summary>Handles a packet whose sender is not the node that authenticated on the connection. Not called on the pump.</summary>
    void OnImpostor(NodeId authenticated, NodeId claimed, ITransportConnection connection)
    {
        // Optional: it only logs.
    }

    void OnEngineEvent(in EngineEvent engineEvent);

    /// <summary>Called when the engine's member table has changed in a way that affects the cluster view.</summary>
    void OnViewChanged(GossipEngine engine);

    void OnPumpFailed(Exception error);

    /// <summary>Handles a failure to accept connections, which is usually temporary. Not called on the pump.</summary>
    void OnAcceptFailed(Exception error)
    {
        // Optional: it only logs.
    }
}
