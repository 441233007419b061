using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// Leaves the cluster in two steps. First the node announces that it is leaving, and finishes its work. Then it announces that it has left, and waits for a few
/// members (the witnesses) to acknowledge. This way, the other members do not have to detect the node's absence by probing.
/// </summary>
internal sealed class LeaveProtocol : IEnginePart
{
    /// <summary>The number of members that are asked to acknowledge. In a smaller cluster, all alive members are asked.</summary>
    private const int WitnessCount = 3;

    /// <summary>The maximum number of announcements to a member that does not acknowledge.</summary>
    private const int MaxAttempts = 3;

    /// <summary>
    /// The base of the announcements' sequence numbers. It is far above the numbers of the failure detector's pings, so their acknowledgements cannot be
    /// confused.
    /// </summary>
    private const ulong FirstSequence = 1UL << 32;

    private readonly EngineContext _context;
    private readonly List<Member> _witnesses = [];
    private readonly Func<Member, bool> _isWitness;
    private int _attempts;
    private Instant _nextAttempt = Instant.Never;

    public LeaveProtocol(EngineContext context)
    {
        _context = context;
        _isWitness = member => member.Slot != MemberTable.LocalSlot && member.State == MemberState.Alive && !_witnesses.Contains(member);
    }

    public Instant NextDeadline => _nextAttempt;

    /// <summary>Announces that the node is leaving: it takes no new work, and other members should not treat its departure as a failure.</summary>
    public void Announce() => AnnounceState(MemberState.Leaving);

    /// <summary>Announces that the node has left. An event follows when the members have acknowledged, or when all attempts are used up.</summary>
    public void Leave()
    {
        AnnounceState(MemberState.Left);
        while (!_context.Options.IsClient && _witnesses.Count < WitnessCount && _context.PickPresent(_isWitness) is { } witness)
        {
            _witnesses.Add(witness);
        }

        _nextAttempt = _context.Now.Time;
        OnTick();
    }

    public void OnTick()
    {
        if (_context.Now.Time < _nextAttempt)
        {
            return;
        }

        if (_witnesses.Count == 0 || _attempts == MaxAttempts)
        {
            Complete();
            return;
        }

        for (var i = 0; i < _witnesses.Count; i++)
        {
            var writer = _context.Packets.BeginDatagram();
            new ProbeMessage { Sequence = FirstSequence + (ulong)_witnesses[i].Slot, Target = _witnesses[i].Instance }.Write(ref writer, MessageKind.Ping);
            _context.Self.ToStatement(_context.Now.Time, history: false).Write(ref writer);
            _context.Packets.SendWithRumours(ref writer, _witnesses[i]);
        }

        _attempts++;
        _nextAttempt = _context.Now.Time + _context.Timing.ProbeTimeout;
    }

    public void Stop()
    {
        // Its work begins when the others stop.
    }

    /// <summary>Handles an acknowledgement. Returns false if it is not for a pending announcement.</summary>
    public bool OnAck(in ProbeMessage ack)
    {
        if (ack.Sequence < FirstSequence || !RemoveWitness(ack.Sequence - FirstSequence))
        {
            return false;
        }

        if (_witnesses.Count == 0)
        {
            Complete();
        }

        return true;
    }

    private bool RemoveWitness(ulong slot)
    {
        for (var i = 0; i < _witnesses.Count; i++)
        {
            if ((ulong)_witnesses[i].Slot == slot)
            {
                _witnesses.RemoveAt(i);
                return true;
            }
        }

        return false;
    }

    private void AnnounceState(MemberState state)
    {
        var self = _context.Self;
        var before = self.State;
        self.Incarnation++;
        _context.Table.SetState(self, state, _context.Now.Time);
        _context.Rumours.SpreadMember(self);
        _context.Outbox.ViewChanged = true;
        _context.Outbox.Events.Add(new EngineEvent(EngineEventKind.StateChanged)
        {
            Subject = self.Instance,
            Endpoint = self.Endpoint,
            Before = before,
            After = state,
            Reason = "this node is leaving the cluster",
        });
    }

    private void Complete()
    {
        _nextAttempt = Instant.Never;
        _witnesses.Clear();
        _context.Outbox.Events.Add(new EngineEvent(EngineEventKind.LeaveSettled) { Subject = _context.Self.Instance });
    }
}
