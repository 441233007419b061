using System.Buffers;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>Puts an encoded message and one target's address into a packet, and passes the packet to the transport.</summary>
internal sealed class EnvelopeTransmitter(INodeContext host)
{
    /// <summary>
    /// The largest size of a frame that several messages share, in bytes. A frame of this size has negligible overhead, and is still written and read
    /// quickly.
    /// </summary>
    private const int SharedFrameSize = 32 * 1024;

    /// <summary>The largest size of a packet with one message.</summary>
    public static int MaxPacketSize(int bodySize) => DataPacket.MaxFraming + DeliveryAddress.MaxSize + bodySize;

    /// <summary>
    /// Whether a message travels as a datagram. This is decided before the message is numbered, because datagrams and frames are numbered separately.
    /// </summary>
    public bool FitsDatagram(ClusterMember? to, int bodySize) =>
        to is not null && !host.Transport.StreamOnly && !to.TcpOnly && MaxPacketSize(bodySize) <= host.MaxDatagramSize;

    /// <summary>Sends a datagram with one message. Returns false when this host could not send it.</summary>
    public bool TrySendDatagram(in NodeEndpoint to, in DeliveryAddress address, ReadOnlySpan<byte> body)
    {
        var packet = Rent(body.Length);
        var isSent = host.Transport.TrySendDatagram(to, packet.AsSpan(0, Write(packet, address, body)));
        ArrayPool<byte>.Shared.Return(packet);
        return isSent;
    }

    /// <summary>
    /// Queues a frame on a connection. Returns false when the peer's queue is full. Also returns false for a client that is not connected, because a client
    /// cannot be dialled.
    /// </summary>
    public bool TrySendFrame(in NodeEndpoint to, in DeliveryAddress address, ReadOnlySpan<byte> body)
    {
        var packet = Rent(body.Length);
        try
        {
            return TrySend(to, address.Target, packet.AsSpan(0, Write(packet, address, body)));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(packet);
        }
    }

    /// <summary>Gets the number of transmissions that share the next frame: as many as fit, but always at least one.</summary>
    public static int CountForNextFrame(ReadOnlySpan<Transmission> transmissions)
    {
        var count = 1;
        for (var size = MaxPacketSize(transmissions[0].Body.Length); count < transmissions.Length; count++)
        {
            size += MaxPacketSize(transmissions[count].Body.Length);
            if (size > SharedFrameSize)
            {
                break;
            }
        }

        return count;
    }

    /// <summary>
    /// Queues one frame with several messages. Call <see cref="Flush"/> afterwards to write the frame. Returns false in the same cases as
    /// <see cref="TrySendFrame"/>.
    /// </summary>
    public bool TryQueueFrame(in NodeEndpoint to, NodeInstance target, ReadOnlySpan<Transmission> transmissions)
    {
        var size = DataPacket.MaxFraming;
        foreach (var transmission in transmissions)
        {
            size += MaxPacketSize(transmission.Body.Length);
        }

        var packet = ArrayPool<byte>.Shared.Rent(size);
        try
        {
            var end = DataPacket.Begin(packet, host.Header());
            var start = end;
            foreach (ref readonly var transmission in transmissions)
            {
                // Skip a request that has timed out or was cancelled, because it must not arrive after its cancellation. A reliable message is sent even in
                // that case. Later messages may have told the target to expect it, and the target then holds them back until it arrives.
                if (transmission.Delivery is not { Space: SequenceSpace.Request, HasEnded: true })
                {
                    end += DataPacket.AppendEnvelope(packet.AsSpan(end), transmission.Address, transmission.Body.Span);
                }
            }

            var written = packet.AsSpan(0, end);
            return end == start
                || (to == NodeEndpoint.NotListening ? host.Clients.TrySend(target, written) : host.Transport.TrySendFrameWithoutFlush(to, written));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(packet);
        }
    }

    /// <summary>Writes the frames that <see cref="TryQueueFrame"/> queued for a peer, unless another thread is already writing them.</summary>
    public void Flush(in NodeEndpoint to)
    {
        if (to != NodeEndpoint.NotListening)
        {
            host.Transport.Flush(to);
        }
    }

    /// <summary>Queues a frame, and waits while the peer's queue is full.</summary>
    public ValueTask SendFrameAsync(NodeEndpoint to, in DeliveryAddress address, ReadOnlySpan<byte> body, CancellationToken cancellationToken)
    {
        var packet = new byte[MaxPacketSize(body.Length)];
        return host.Transport.SendFrameAsync(to, packet.AsMemory(0, Write(packet, address, body)), cancellationToken);
    }

    /// <summary>Sends the cancellation of a request to the request's target. The cancellation may be lost.</summary>
    public void SendCancel(in NodeEndpoint to, in DeliveryAddress address)
    {
        Span<byte> packet = stackalloc byte[MaxPacketSize(0)];
        _ = TrySend(to, address.Target, packet[..DataPacket.WriteCancel(packet, host.Header(), address)]);
    }

    private bool TrySend(in NodeEndpoint to, NodeInstance target, ReadOnlySpan<byte> packet) =>
        to == NodeEndpoint.NotListening ? host.Clients.TrySend(target, packet) : host.Transport.TrySendFrame(to, packet);

    private static byte[] Rent(int bodySize) => ArrayPool<byte>.Shared.Rent(MaxPacketSize(bodySize));

    private int Write(Span<byte> packet, in DeliveryAddress address, ReadOnlySpan<byte> body) =>
        DataPacket.WriteEnvelope(packet, host.Header(), address, body);
}
