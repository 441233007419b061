using Gossip.Engine;
using Gossip.Primitives;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Node;

/// <summary>Receives the events of the pump. Called on the pump, and must not block.</summary>
internal interface IPumpOwner
{
    void OnDataPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection);

    void OnDataUndeliverable(in NodeEndpoint to, ReadOnlySpan<byte> packet);

    /// <summary>Handles a received stream frame. Not called on the pump.</summary>
    void OnStreamPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection connection)
    {
        // Optional: only a node has streams.
    }

    /// <summary>Handles a stream frame that could not be sent. Not called on the pump.</summary>
    void OnStreamUndeliverable(ReadOnlySpan<byte> packet)
    {
        // Optional, as above.
    }

    /// <summary>Handles a connection that has room for stream data again. Not called on the pump.</summary>
    void OnRoom(ITransportConnection connection)
    {
        // Optional, as above.
    }

    /// <summary>Handles the end of a connection. No further frame arrives on it. Not called on the pump.</summary>
    void OnConnectionEnded(ITransportConnection connection)
    {
        // Optional, as above.
    }

    /// <summary>Handles a received frame of the agreement. Not called on the pump.</summary>
    void OnAgreementPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection connection)
    {
        // Optional: only a node has the agreement.
    }

    /// <summary>Handles a frame of the agreement that could not be sent, or the end of the connection to a peer. Not called on the pump.</summary>
    void OnPeerUnreachable(in NodeEndpoint peer)
    {
        // Optional, as above.
    }

    /// <summary>Handles the reason why a frame could not be sent. Called on the pump, just before the engine ends the joins through that peer.</summary>
    void OnUndeliverable(in NodeEndpoint peer, Exception? error)
    {
        // Optional: it only explains the outcome of joins.
    }

    /// <summary>Handles a failed TLS connection. <paramref name="dialled"/> is none when the other side dialled. Not called on the pump.</summary>
    void OnTlsRefused(in NodeEndpoint dialled, TlsRefusedException reason)
    {
        // Optional, as above.
    }

    /// <summary>Handles a packet whose sender is not the node that authenticated on the connection. Not called on the pump.</summary>
    void OnImpostor(NodeId speaker, NodeId claimed, ITransportConnection connection)
    {
        // Optional: it only logs.
    }

    void OnEngineEvent(in EngineEvent engineEvent);

    /// <summary>Handles a change of the engine's member table that views show.</summary>
    void OnViewChanged(GossipEngine engine);

    void OnPumpFailed(Exception error);

    /// <summary>Handles a failure to accept connections, which is usually temporary. Not called on the pump.</summary>
    void OnAcceptFailed(Exception error)
    {
        // Optional: it only logs.
    }
}
