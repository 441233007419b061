using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// Probes members, and suspects those that do not answer (SWIM §3.1, Lifeguard §IV-A). If a direct probe times out, this node asks other members (helpers)
/// to probe the target. At the same time, it pings the target over a connection (a stream).
/// </summary>
/// <remarks>
/// A helper that gets no answer from the target sends a nack (negative acknowledgement). If a helper sends nothing at all, this node itself may be
/// unhealthy.
/// </remarks>
internal sealed class FailureDetector : IEnginePart
{
    /// <summary>
    /// The maximum number of concurrent probes. Normally there is one scheduled probe, plus a few that were triggered by closed or broken connections.
    /// </summary>
    private const int MaxProbes = 32;

    private readonly EngineContext _context;
    private readonly MembershipRules _rules;
    private readonly ProbeSchedule _schedule;
    private readonly DatagramPaths _paths;
    private readonly MemberVerdictTracker _verdicts;
    private readonly ExtendedProbe _extendedProbe;
    private readonly List<Probe> _probes = [];
    private readonly Stack<Probe> _pool = []; // a pool of finished probes, so that constant probing does not allocate
    private readonly List<Member> _helpers = [];
    private readonly Func<Member, bool> _isHelper;
    private Member? _indirectTarget;
    private ulong _sequence;
    private Instant _nextProbe = Instant.Never;

    public FailureDetector(EngineContext context, MembershipRules rules, ProbeSchedule schedule, DatagramPaths paths, MemberVerdictTracker verdicts)
    {
        _context = context;
        _rules = rules;
        _schedule = schedule;
        _paths = paths;
        _verdicts = verdicts;
        _extendedProbe = new ExtendedProbe(context, _probes, PingOnAllPaths);
        _sequence = context.Random.NextUInt64() >> 40; // small enough for a short varint, different after a restart
        _isHelper = CanHelp;
        Relay = new ProbeRelay(context, NextSequence);
    }

    /// <summary>The probes that this node carries out for other members.</summary>
    public ProbeRelay Relay { get; }

    public Instant NextDeadline
    {
        get
        {
            var next = Instant.Min(_nextProbe, Relay.NextDeadline);
            foreach (var probe in _probes)
            {
                next = Instant.Min(next, probe.Deadline);
            }

            return next;
        }
    }

    /// <summary>Starts the schedule. The first probe comes at a random time, so that nodes that start together do not probe in lockstep.</summary>
    public void Start() => _nextProbe = _context.Now.Time + _context.Random.NextDuration(_context.Timing.ProbeInterval);

    public void Stop()
    {
        _nextProbe = Instant.Never;
        _probes.Clear();
    }

    public void OnTick()
    {
        var now = _context.Now.Time;
        if (now >= _nextProbe)
        {
            _nextProbe = now + _context.Awareness.Scale(_context.Timing.ProbeInterval);
            if (_schedule.Next() is { } member)
            {
                StartProbe(member, skipsSampling: true);
            }
        }

        for (var i = _probes.Count - 1; i >= 0; i--)
        {
            var probe = _probes[i];
            if (probe.Deadline <= now)
            {
                Advance(probe);
            }
        }

        Relay.OnTick();
    }

    /// <summary>Probes a member at once, outside the schedule.</summary>
    public void StartProbe(Member member, bool skipsSampling = false, bool isConfirmation = false)
    {
        if (_probes.Count >= MaxProbes || IsBeingProbed(member))
        {
            return;
        }

        var probe = _pool.TryPop(out var pooled) ? pooled : new Probe(member);
        probe.Begin(member, NextSequence(), _context.Now.Time, _context.Now.Time + _context.Awareness.Scale(_context.Timing.ProbeTimeout));
        probe.SkipsSampling = skipsSampling;
        probe.IsConfirmation = isConfirmation;
        _probes.Add(probe);
        _context.Options.ProbeCounters.OnSent();
        SendPing(member, probe.Sequence);
        _context.Packets.AllowBypass(member);
    }

    /// <summary>Probes a member whose id another process claims. That process waits for the result, so a long <c>SilenceTimeout</c> does not apply.</summary>
    public void OnContested(Member member)
    {
        StartProbe(member);
        var latest = _context.Now.Time + _context.Awareness.Scale(_context.Timing.ProbeInterval);
        foreach (var probe in _probes)
        {
            if (probe.Target == member)
            {
                probe.Deadline = Instant.Min(probe.Deadline, latest);
            }
        }
    }

    /// <summary>
    /// Sends a ping that is not tracked as a probe, and so cannot time out. The ping tells a member that it was declared dead. If the member is still running,
    /// it can then refute that.
    /// </summary>
    public void SendPing(Member member) => SendPing(member, NextSequence());

    public void OnRequest(in ProbeMessage request, Member? requester, in PacketSource source)
    {
        if (request.Endpoint.IsNone)
        {
            _extendedProbe.OnQuestion(request, requester, source);
        }
        else
        {
            Relay.OnRequest(request, requester, source);
        }
    }

    /// <summary>Handles any membership packet. After a refused connection it counts as an answer, because an ended process sends nothing.</summary>
    public void OnPacket(Member sender, in PacketSource source)
    {
        if (source.IsStream)
        {
            sender.LastFrame = (source.ConnectionId, _context.Now.Time);
        }

        _verdicts.OnHeard(sender);
        _extendedProbe.OnPacket(sender.Instance);
        for (var i = _probes.Count - 1; i >= 0; i--)
        {
            if (_probes[i].Refused && _probes[i].Instance == sender.Instance)
            {
                OnAck(new ProbeMessage { Sequence = _probes[i].Sequence }, sender.Id);
            }
        }
    }

    public void OnAck(in ProbeMessage ack, NodeId sender)
    {
        if (Relay.OnAck(ack.Sequence, sender))
        {
            return;
        }

        if (Find(ack.Sequence) is { } probe && probe.AcceptsAckFrom(sender))
        {
            End(probe);
            _verdicts.OnHeard(probe.Target);
            _context.Options.ProbeCounters.OnAnswered(probe.Target, _context.Now.Time - probe.Started);
            _context.Awareness.Improve();
            if (probe.IsConfirmation && probe.Instance == probe.Target.Instance)
            {
                probe.Target.Signs = probe.Target.Signs with { OutlivedRefusalAt = _context.Now.Time };
            }

            if (probe.Target.Path.LastAnswer < probe.Started)
            {
                _paths.Check(probe.Target); // the member is running, but did not answer the datagram
            }

            // The answer may be an ended process's last packet, which a stalled member read late. This comes last, because it reuses the pooled probe.
            if (probe is { Refused: true, IsConfirmation: false } && probe.Instance == probe.Target.Instance)
            {
                StartProbe(probe.Target, skipsSampling: probe.HasAskedAll, isConfirmation: true);
            }
        }
    }

    public void OnNack(in ProbeMessage nack, NodeId sender)
    {
        var probe = Find(nack.Sequence);
        var helper = probe?.IndexOfHelper(sender) ?? -1;
        if (helper >= 0 && !probe!.Helpers[helper].Nacked)
        {
            probe.Helpers[helper] = (sender, true);
            AddEvidence(probe, sender, EvidenceKind.IndirectProbeFailed);
            _extendedProbe.Ask(probe, ExtendedProbeQuery.Ack);
        }
    }

    /// <summary>
    /// Handles a connection that could not be opened or that broke. If the target's machine <paramref name="refused"/> the connection, the target's process
    /// has ended or is unreachable on this path. The probe then waits only long enough for an answer to arrive through a helper.
    /// </summary>
    public void OnStreamFailed(in NodeEndpoint endpoint, bool refused)
    {
        foreach (var probe in _probes)
        {
            if (probe.IsIndirect && probe.Target.Endpoint == endpoint && !probe.StreamFailed)
            {
                probe.StreamFailed = true;
                AddEvidence(probe, _context.Self.Id, EvidenceKind.StreamProbeRefused);
                _extendedProbe.Ask(probe, refused ? ExtendedProbeQuery.AnyPacket : ExtendedProbeQuery.AckOnStream);
                if (refused)
                {
                    probe.Refused = true;
                    probe.Deadline = Instant.Min(probe.Deadline, _context.Now.Time + _context.Awareness.Scale(_context.Timing.RefusalTimeout));
                }
            }
        }
    }

    private bool CanHelp(Member member)
    {
        var isAlivePeer = member.Slot != MemberTable.LocalSlot && member.State == MemberState.Alive;
        return isAlivePeer && member != _indirectTarget && !_helpers.Contains(member);
    }

    private ulong NextSequence() => ++_sequence;

    private Probe? Find(ulong sequence)
    {
        foreach (var probe in _probes)
        {
            if (probe.Sequence == sequence)
            {
                return probe;
            }
        }

        return null;
    }

    public bool IsBeingProbed(Member member)
    {
        foreach (var probe in _probes)
        {
            if (probe.Target == member)
            {
                return true;
            }
        }

        return false;
    }

    private void End(Probe probe)
    {
        _probes.Remove(probe);
        _pool.Push(probe);
    }

    private void SendPing(Member member, ulong sequence)
    {
        var writer = _context.Packets.BeginDatagram();
        new ProbeMessage { Sequence = sequence, Target = member.Instance }.Write(ref writer, MessageKind.Ping);
        WriteRefutableState(ref writer, member);
        _context.Packets.SendWithRumours(ref writer, member);
    }

    /// <summary>
    /// If a member is suspected, dead or left, adds that state to the ping before any rumours. The member can then refute the state (Lifeguard §IV-C).
    /// </summary>
    private void WriteRefutableState(ref WireWriter writer, Member member)
    {
        if (member.Suspicion is { } suspicion)
        {
            _context.Rumours.WriteAccusation(ref writer, member, suspicion.Accusers[0]);
        }
        else if (member.IsGone)
        {
            member.ToStatement(_context.Now.Time, history: false).Write(ref writer);
        }
    }

    private void Advance(Probe probe)
    {
        if (!probe.Target.IsPresent || !_context.Table.Contains(probe.Target) || probe.Target.Instance != probe.Instance)
        {
            End(probe);
        }
        else if (!probe.IsIndirect)
        {
            RequestIndirectProbes(probe);
        }
        else
        {
            Fail(probe);
        }
    }

    private void RequestIndirectProbes(Probe probe)
    {
        AddEvidence(probe, _context.Self.Id, EvidenceKind.DirectProbeTimedOut);
        probe.IsIndirect = true;
        probe.Deadline = _context.Now.Time + _context.Awareness.Scale(_context.Timing.IndirectTimeout);
        _indirectTarget = probe.Target;
        _helpers.Clear();
        while (_helpers.Count < _context.Timing.IndirectProbes && _context.PickPresent(_isHelper) is { } helper)
        {
            _helpers.Add(helper);
            probe.Helpers.Add((helper.Id, false));
            var writer = _context.Packets.BeginDatagram();
            new ProbeMessage
            {
                Sequence = probe.Sequence,
                Target = probe.Target.Instance,
                Endpoint = probe.Target.Endpoint,
                Traits = probe.Target.Traits,
            }.Write(ref writer, MessageKind.PingRequest);
            _context.Packets.SendWithRumours(ref writer, helper);
            _context.Packets.AllowBypass(helper);
        }

        PingOn(TransmitPath.Stream, probe.Target, probe.Sequence);
        _context.Packets.AllowBypass(probe.Target);
    }

    private void PingOnAllPaths(Member member)
    {
        if (!member.StreamOnly)
        {
            PingOn(TransmitPath.Datagram, member, NextSequence());
        }

        PingOn(TransmitPath.Stream, member, NextSequence());
        _context.Packets.AllowBypass(member);
        Relay.PingOnLastConnection(member, NextSequence());
    }

    private void PingOn(TransmitPath path, Member member, ulong sequence)
    {
        var writer = _context.Packets.BeginDatagram();
        new ProbeMessage { Sequence = sequence, Target = member.Instance }.Write(ref writer, MessageKind.Ping);
        WriteRefutableState(ref writer, member);
        _context.Packets.SendTo(ref writer, member, path);
    }

    private void Fail(Probe probe)
    {
        End(probe); // the pooled object is still safe to read, because nothing below starts another probe
        _context.Options.ProbeCounters.OnFailed(probe.Target);
        _extendedProbe.OnFailed(probe);
        if (!probe.StreamFailed)
        {
            AddEvidence(probe, _context.Self.Id, EvidenceKind.StreamProbeTimedOut);
        }

        if (probe.Refused)
        {
            // Leave the local health score unchanged. The helpers had too little time to answer, and the refusal shows that this node receives packets.
            _rules.Accuse(probe.Target, refused: true);
            return;
        }

        var silent = 0;
        foreach (var (helper, nacked) in probe.Helpers)
        {
            if (!nacked)
            {
                silent++;
                AddEvidence(probe, helper, EvidenceKind.IndirectProbeUnanswered);
            }
        }

        // Each silent helper worsens the local health score. Without helpers, nothing shows that this node is healthy, so the score worsens by one, as in
        // HashiCorp's memberlist.
        _context.Awareness.Worsen(probe.Helpers.Count == 0 ? 1 : silent);
        _rules.Accuse(probe.Target, refused: false);
    }

    private void AddEvidence(Probe probe, NodeId witness, EvidenceKind kind)
    {
        // Ignore evidence that arrives after the member was declared dead or left, because it cannot have caused that state.
        if (probe.Target.IsPresent)
        {
            (probe.Target.Evidence ??= new EvidenceLog()).Add(_context.Now.Time, witness, kind);
        }
    }
}
