using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// Acts as a helper, which probes members on behalf of other nodes (SWIM §3.1: ping-req). If the target does not answer in time, the requester gets a nack
/// (negative acknowledgement, Lifeguard §IV-A). The nack proves to the requester that it can reach this helper.
/// </summary>
internal sealed class ProbeRelay(EngineContext context, Func<ulong> nextSequence)
{
    /// <summary>
    /// The maximum number of pending requests. Further requests are ignored. Their senders get no nack, so they consider themselves less healthy and probe less
    /// often. That is the right response to a flood.
    /// </summary>
    private const int MaxPending = 256;

    /// <summary>
    /// The fraction of the indirect timeout after which the helper sends a nack. The nack must arrive before the requester's timeout ends. This fraction allows
    /// for one round trip to the target. The remainder is for the round trip between requester and helper, which can take about as long on slow links.
    /// </summary>
    private const double NackFraction = 0.6;

    private readonly List<Pending> _pending = [];

    public Instant NextDeadline
    {
        get
        {
            var next = Instant.Never;
            foreach (var pending in _pending)
            {
                next = Instant.Min(next, pending.Deadline);
            }

            return next;
        }
    }

    public void OnRequest(in ProbeMessage request, Member? requester, in PacketSource source)
    {
        if (_pending.Count >= MaxPending || request.Target.Id == context.Self.Id)
        {
            return;
        }

        var sequence = nextSequence();
        var deadline = context.Now.Time + TimeSpan.FromTicks((long)(context.Timing.IndirectTimeout.Ticks * NackFraction));
        _pending.Add(new Pending(sequence, request.Target.Id, request.Sequence, requester, source, deadline));
        var writer = context.Packets.BeginDatagram();
        new ProbeMessage { Sequence = sequence, Target = request.Target }.Write(ref writer, MessageKind.Ping);
        context.Table.TryFind(request.Target.Id, out var target);
        var byStream = (request.Traits & MemberTraits.StreamOnly) != MemberTraits.None || target is { Datagrams: not UdpReachability.Open };
        context.Packets.Send(ref writer, byStream ? TransmitPath.Stream : TransmitPath.Datagram, request.Endpoint);
        if (target is not null && target.Instance == request.Target)
        {
            context.Packets.AllowBypass(target);
            PingOnLastConnection(target, sequence);
        }
    }

    /// <summary>Pings a member on the connection that it has just used, if any. Behind a firewall, datagrams and other connections may not reach it.</summary>
    public void PingOnLastConnection(Member member, ulong sequence)
    {
        if (member.LastFrame is { } last && context.Now.Time - last.At < context.Timing.SuspicionMax(context.Table.PresentCount))
        {
            var writer = context.Packets.BeginDatagram();
            new ProbeMessage { Sequence = sequence, Target = member.Instance }.Write(ref writer, MessageKind.Ping);
            context.Packets.Reply(ref writer, new PacketSource(member.Endpoint, last.ConnectionId), member);
        }
    }

    /// <summary>Forwards a target's acknowledgement to the requester. Returns false if it is not for a relayed probe.</summary>
    public bool OnAck(ulong sequence, NodeId sender)
    {
        for (var i = 0; i < _pending.Count; i++)
        {
            if (_pending[i].Sequence == sequence && _pending[i].Target == sender)
            {
                Answer(_pending[i], MessageKind.Ack);
                _pending.RemoveAt(i);
                return true;
            }
        }

        return false;
    }

    public void OnTick()
    {
        for (var i = _pending.Count - 1; i >= 0; i--)
        {
            if (_pending[i].Deadline <= context.Now.Time)
            {
                Answer(_pending[i], MessageKind.Nack);
                _pending.RemoveAt(i);
            }
        }
    }

    private void Answer(in Pending pending, MessageKind kind)
    {
        var writer = context.Packets.BeginDatagram();
        new ProbeMessage { Sequence = pending.RequesterSequence }.Write(ref writer, kind);
        context.Packets.Reply(ref writer, pending.Source, pending.Requester);
    }

    private readonly record struct Pending(ulong Sequence, NodeId Target, ulong RequesterSequence, Member? Requester, PacketSource Source, Instant Deadline);
}
