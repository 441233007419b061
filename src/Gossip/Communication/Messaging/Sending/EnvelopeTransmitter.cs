using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Puts an encoded message and one target's address into a packet, and passes the packet to the transport.</summary>
internal sealed class EnvelopeTransmitter(INodeContext host)
{
    /// <summary>The largest size of a packet with one message.</summary>
    public static int MaxPacketSize(int bodySize) => DataPacket.MaxFraming + DeliveryAddress.MaxSize + bodySize;

    /// <summary>
    /// Whether a message travels as a datagram. This is decided before the message is numbered, because datagrams and frames are numbered separately.
    /// </summary>
    public bool FitsDatagram(ClusterMember? to, int bodySize)
    {
        var hasDatagrams = to is { TcpOnly: false } && !host.Transport.StreamOnly;
        return hasDatagrams && MaxPacketSize(bodySize) <= host.MaxDatagramSize;
    }

    /// <summary>Sends a datagram with one message. Returns false when this host could not send it.</summary>
    public bool TrySendDatagram(in NodeEndpoint to, in DeliveryAddress address, ReadOnlySpan<byte> body)
    {
        using var packet = new RentedBuffer(MaxPacketSize(body.Length));
        return host.Transport.TrySendDatagram(to, packet.Bytes.AsSpan(0, Write(packet.Bytes, address, body)));
    }

    /// <summary>
    /// Queues a frame on a connection. Returns false when the peer's queue is full. Also returns false for a client that is not connected, because a client
    /// cannot be dialled.
    /// </summary>
    public bool TrySendFrame(in NodeEndpoint to, in DeliveryAddress address, ReadOnlySpan<byte> body)
    {
        using var packet = new RentedBuffer(MaxPacketSize(body.Length));
        return TrySend(to, address.Target, packet.Bytes.AsSpan(0, Write(packet.Bytes, address, body)));
    }

    /// <summary>Queues a frame, and waits while the peer's queue is full.</summary>
    public ValueTask SendFrameAsync(NodeEndpoint to, in DeliveryAddress address, ReadOnlySpan<byte> body, CancellationToken cancellationToken)
    {
        var packet = new byte[MaxPacketSize(body.Length)];
        return host.Transport.SendFrameAsync(to, packet.AsMemory(0, Write(packet, address, body)), cancellationToken);
    }

    private bool TrySend(in NodeEndpoint to, NodeInstance target, ReadOnlySpan<byte> packet) =>
        to == NodeEndpoint.NotListening ? host.Clients.TrySend(target, packet) : host.Transport.TrySendFrame(to, packet);

    private int Write(Span<byte> packet, in DeliveryAddress address, ReadOnlySpan<byte> body) =>
        DataPacket.WriteEnvelope(packet, host.Header(), address, body);
}
