using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Reads received packets, and routes their content. Reliable messages, requests and answers go to <see cref="LaneTable"/>. Best-effort messages are checked
/// for duplicates here. This class runs on the threads that read from the network, so it never blocks and never throws on bad input.
/// </summary>
internal sealed class MessageReceiver(INodeContext host, LaneTable lanes, DatagramInbox datagrams, MessageIntake intake, MessagingCounters counters)
{
    private readonly DuplicateDetector _windows = new(counters);

    public void OnPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection)
    {
        if (header.Kind != PacketKind.Data || header.ClusterHash != host.ClusterHash || packet.Length < PacketHeader.Size)
        {
            counters.Dropped.Add();
            return;
        }

        var origin = new MessageOrigin(header.Sender, host.TimeProvider.GetInstant(), connection, Answers: null, lanes.Routing.View.IsGone(header.Sender));
        using var postponed = new DeferredSchedulingScope(runsHere: false);
        var body = packet[PacketHeader.Size..];
        var reader = new WireReader(body);
        while (reader.Next())
        {
            if (reader.Type != WireType.Bytes)
            {
                continue;
            }

            if (reader.Field == (int)MessageKind.Lane)
            {
                lanes.OnPacket(origin, reader.Bytes, body[reader.Position..], intake); // the lane table reads the rest of the packet
                return;
            }

            if (reader.Field == (int)MessageKind.Datagram)
            {
                OnDatagram(origin, reader.Bytes, body[reader.Position..]);
                break;
            }

            if (reader.Field == (int)MessageKind.Envelope)
            {
                OnEnvelope(origin, reader.Bytes);
            }
        }
    }

    /// <summary>Handles a broadcast that arrived by gossip.</summary>
    public void OnBroadcast(NodeInstance origin, ReadOnlySpan<byte> source)
    {
        if (!Envelope.TryReadLong(source, out var envelope) || envelope.Mode != MessageMode.BestEffort || !envelope.Address.Target.Id.IsNone)
        {
            intake.OnMalformed(MessageKind.Broadcast, origin);
            return;
        }

        Accept(new MessageOrigin(origin, host.TimeProvider.GetInstant(), Connection: null, Answers: null), envelope, SequenceSpace.Broadcast);
    }

    private void OnDatagram(in MessageOrigin origin, ReadOnlySpan<byte> header, ReadOnlySpan<byte> messages)
    {
        if (!DatagramHeader.TryRead(header, out var datagram) || datagram.Target != host.Self)
        {
            counters.Dropped.Add();
        }
        else if (TryAdmit(origin, SequenceSpace.Datagram, datagram.Number))
        {
            datagrams.OnDatagram(origin, datagram, messages);
        }
    }

    private void OnEnvelope(in MessageOrigin origin, ReadOnlySpan<byte> source)
    {
        if (!Envelope.TryReadLong(source, out var envelope) || envelope.Mode != MessageMode.BestEffort)
        {
            intake.OnMalformed(MessageKind.Envelope, origin.Sender);
        }
        else if (envelope.Address.Target != host.Self)
        {
            counters.Dropped.Add();
        }
        else
        {
            Accept(origin, envelope, origin.Connection is null ? SequenceSpace.Datagram : SequenceSpace.Frame);
        }
    }

    private void Accept(in MessageOrigin origin, in Envelope envelope, SequenceSpace space)
    {
        if (TryAdmit(origin, space, envelope.Address.Sequence))
        {
            intake.Accept(origin, envelope);
        }
    }

    /// <summary>Checks that a best-effort message or datagram has an acceptable sender and is not a duplicate, and records its number.</summary>
    /// <remarks>
    /// Only a broadcast is accepted after its sender has left. Datagrams and broadcasts from senders outside the cluster view are dropped, so that unknown
    /// senders cannot fill the duplicate-detection windows. On a connection, such senders are accepted, because clients never appear in the view.
    /// </remarks>
    private bool TryAdmit(in MessageOrigin origin, SequenceSpace space, ulong sequence)
    {
        var sender = origin.Sender;
        if (sender.Id == host.Self.Id || (space != SequenceSpace.Broadcast && origin.IsSenderGone)
            || (origin.Connection is null && host.View.Find(sender.Id) is null))
        {
            counters.Dropped.Add();
            return false;
        }

        return _windows.TryAdmit(sender, space, sequence);
    }
}
