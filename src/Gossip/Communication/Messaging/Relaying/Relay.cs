using System.Collections.Concurrent;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>Handles a packet that another member relayed. Answers sent on <paramref name="connection"/> return through the same member.</summary>
internal delegate void RelayedPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection connection);

/// <summary>Handles a packet that this node sent and that could not be delivered.</summary>
internal delegate void LostPacket(ReadOnlySpan<byte> packet);

/// <summary>
/// Relays packets between members that cannot reach each other. The sender passes its packet to a third member. That member forwards the packet unchanged, or
/// returns it if the target is unreachable or its budget for this second is used up. A packet passes through at most one relaying member. The target
/// handles a relayed packet like a packet that arrived directly, so duplicate detection covers both paths.
/// </summary>
internal sealed class Relay(INodeContext host, int bytesPerSecond, MessagingCounters counters, RelayedPacket onRelayed, LostPacket onLost)
{
    /// <summary>The maximum number of targets whose relaying member is remembered. A forgotten route is discovered again.</summary>
    private const int MaxRoutes = 1024;

    /// <summary>A limit of bytes alone is not enough, because each packet has a fixed cost, however small it is.</summary>
    private const int MaxPacketsPerSecond = 4096;

    private readonly Lock _budgetGate = new();
    private readonly RateLimiter _packets = RateLimiter.FixedWindow(MaxPacketsPerSecond, TimeSpan.FromSeconds(1));
    private readonly RateLimiter _bytes = RateLimiter.FixedWindow(bytesPerSecond, TimeSpan.FromSeconds(1));
    private readonly ConcurrentDictionary<NodeId, NodeId> _routes = new(); // for each node, the member that last relayed a packet from it
    private int _roundRobinIndex;

    /// <summary>
    /// Asks another member to relay a packet that could not be sent. Returns false if relaying is off, the packet is best-effort, or no member is available
    /// to relay it. Also returns false if the target is not a member, or has left, died or restarted.
    /// </summary>
    public bool TryRelay(ReadOnlySpan<byte> packet)
    {
        if (bytesPerSecond == 0 || TargetOf(packet) is not { } target || !IsPresent(target))
        {
            return false;
        }

        return ChooseRelay(host.View, target) is { } member && TrySend(connection: null, member, MessageKind.Relay, target, packet);
    }

    /// <summary>Relays a probe. Unless the target answers through the same member, the next probe tries another one.</summary>
    public void Probe(NodeInstance target, ReadOnlySpan<byte> packet)
    {
        if (bytesPerSecond > 0 && IsPresent(target) && ChooseRelay(host.View, target) is { } member)
        {
            _routes.TryRemove(target.Id, out _);
            _ = TrySend(connection: null, member, MessageKind.Relay, target, packet);
        }
    }

    /// <summary>Handles a received relay packet. The packet is dropped unless its sender is a member. Even then, its content is untrusted.</summary>
    public void OnPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection)
    {
        if (connection is null || !IsPresent(header.Sender) || !RelayFrame.TryRead(packet, out var kind, out var frame)
            || frame.Header.ClusterHash != host.ClusterHash)
        {
            counters.Dropped.Add();
            return;
        }

        var origin = frame.Header.Sender;
        var isRelayedHere = frame.Target == host.Self && origin != header.Sender;
        switch (kind)
        {
            case MessageKind.Relay when origin == header.Sender:
                if (!TryForward(frame))
                {
                    _ = TrySend(connection, to: null, MessageKind.Returned, frame.Target, frame.Packet);
                }

                break;
            case MessageKind.Relayed when host.MayRelay && isRelayedHere && IsPresent(origin):
                RememberRoute(origin.Id, header.Sender.Id);
                onRelayed(frame.Header, frame.Packet, new RelayedConnection(connection, this, origin));
                break;
            case MessageKind.Returned when origin == host.Self:
                _routes.TryRemove(frame.Target.Id, out _);
                onLost(frame.Packet);
                break;
            default:
                counters.Dropped.Add();
                break;
        }
    }

    /// <summary>Handles a relay packet that could not be sent.</summary>
    public void OnUndeliverable(ReadOnlySpan<byte> packet)
    {
        if (!RelayFrame.TryRead(packet, out var kind, out var frame))
        {
            return;
        }

        if (kind == MessageKind.Relay)
        {
            _routes.TryRemove(frame.Target.Id, out _);
            onLost(frame.Packet);
        }
        else if (kind == MessageKind.Relayed && host.View.Find(frame.Header.Sender.Id) is { IsPresent: true } origin)
        {
            _ = TrySend(connection: null, origin, MessageKind.Returned, frame.Target, frame.Packet);
        }
    }

    /// <summary>Sends an answer through the member that relayed the message.</summary>
    public bool TrySend(ITransportConnection connection, NodeInstance target, ReadOnlySpan<byte> packet) =>
        TrySend(connection, to: null, MessageKind.Relay, target, packet);

    /// <summary>Gets the target of a packet that belongs to reliable messaging. Returns null for other packets, which are not relayed.</summary>
    private static NodeInstance? TargetOf(ReadOnlySpan<byte> packet)
    {
        var reader = new WireReader(packet[PacketHeader.Size..]);
        var isLane = reader.Next() && reader is { Type: WireType.Bytes, Field: (int)MessageKind.Lane };
        return isLane && DeliveryAddress.TryRead(reader.Bytes, out var address) ? address.Target : null;
    }

    private bool IsPresent(NodeInstance instance) => host.View.Find(instance.Id) is { IsPresent: true } member && member.Instance == instance;

    private bool TryForward(in RelayFrame frame)
    {
        if (frame.Target == host.Self || !IsPresent(frame.Target) || !TryTakeBudget(frame.Packet.Length)
            || !TrySend(connection: null, host.View.Find(frame.Target.Id)!, MessageKind.Relayed, frame.Target, frame.Packet))
        {
            return false;
        }

        counters.Relayed.Add();
        return true;
    }

    private bool TryTakeBudget(int size)
    {
        lock (_budgetGate)
        {
            var now = host.TimeProvider.GetInstant();
            return _packets.Has(1, now) && _bytes.TryTake(size, now) && _packets.TryTake(1, now);
        }
    }

    /// <summary>
    /// Chooses the relaying member. Prefers the member that last relayed a packet from the target. Otherwise picks an alive member round-robin.
    /// </summary>
    private ClusterMember? ChooseRelay(ClusterView view, NodeInstance target)
    {
        if (_routes.TryGetValue(target.Id, out var relayId) && view.Find(relayId) is { State: MemberState.Alive } known)
        {
            return known;
        }

        var start = Interlocked.Increment(ref _roundRobinIndex);
        for (var i = 0; i < view.Members.Length; i++)
        {
            var member = view.Members[(int)((uint)(start + i) % (uint)view.Members.Length)];
            if (member is { IsLocal: false, State: MemberState.Alive } && member.Instance != target)
            {
                return member;
            }
        }

        return null;
    }

    private void RememberRoute(NodeId member, NodeId relayId)
    {
        if (_routes.Count >= MaxRoutes)
        {
            _routes.Clear();
        }

        _routes[member] = relayId;
    }

    /// <summary>Wraps a packet, and sends it on a connection, or else to a member. Returns false if it would not fit in a frame.</summary>
    private bool TrySend(ITransportConnection? connection, ClusterMember? to, MessageKind kind, NodeInstance target, ReadOnlySpan<byte> packet)
    {
        if (packet.Length + RelayFrame.Overhead > MessageLimits.MaxFrameSize + FrameFormat.ContextRoom)
        {
            return false;
        }

        using var buffer = new RentedBuffer(packet.Length + RelayFrame.Overhead);
        var wrapped = buffer.Bytes.AsSpan(0, RelayFrame.Write(buffer.Bytes, host.Header(), kind, target, packet));
        return connection?.TrySend(wrapped) ?? host.Transport.TrySendFrame(to!.Endpoint, wrapped);
    }
}
