using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>
/// Sends best-effort messages as datagrams. The first message of a burst is sent at once, by the caller's thread. Further messages to the same node share
/// a datagram. That datagram is sent when it is full, or by another thread some microseconds later.
/// </summary>
internal sealed class SharedDatagram(IMessagingHost host, MessagingCounters counters) : IThreadPoolWorkItem
{
    private readonly Lock _gate = new();
    private byte[] _packet = [];
    private NodeEndpoint _to;
    private int _size; // 0 when nothing waits
    private bool _isGathering; // another thread is about to send what waits

    /// <summary>Sends a message that fits a datagram. Returns false when this host could not send it.</summary>
    public bool TrySend(in NodeEndpoint to, in DeliveryAddress address, ReadOnlySpan<byte> body)
    {
        lock (_gate)
        {
            if (to != _to || _size + EnvelopeTransmitter.Size(body.Length) > host.MaxDatagramSize)
            {
                SendWaiting();
            }

            if (_size == 0)
            {
                _packet = _packet.Length < host.MaxDatagramSize ? new byte[host.MaxDatagramSize] : _packet;
                _size = DataPacket.Begin(_packet, host.Header());
                _to = to;
            }

            _size += DataPacket.AppendEnvelope(_packet.AsSpan(_size), address, body);
            if (_isGathering)
            {
                return true;
            }

            if (!TrySendPacket())
            {
                return false;
            }

            _isGathering = true;
        }

        host.Defer(this);
        return true;
    }

    /// <summary>Sends the messages that wait.</summary>
    public void Flush()
    {
        lock (_gate)
        {
            SendWaiting();
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        lock (_gate)
        {
            _isGathering = _size > 0;
            if (!_isGathering)
            {
                return;
            }

            SendWaiting();
        }

        host.Defer(this); // more messages are likely
    }

    private void SendWaiting()
    {
        if (_size > 0 && !TrySendPacket())
        {
            counters.CountDropped();
        }
    }

    private bool TrySendPacket()
    {
        var packet = _packet.AsSpan(0, _size);
        _size = 0;
        return host.Transport.TrySendDatagram(_to, packet);
    }
}
