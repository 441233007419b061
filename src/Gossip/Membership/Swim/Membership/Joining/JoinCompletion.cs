using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// Completes a join. The node first fetches the members and their tags from its host, the node that accepted the join. It then greets up to 32 members, by
/// sending each a ping that carries this node's state and tags. After that, the node can send messages to any member straight away.
/// </summary>
/// <remarks>
/// The node pings the host after each step of the view exchange. A connection preserves order, so the acknowledgement proves that the host's answers to
/// that step have arrived. Members that are not greeted learn of the node by gossip a moment later.
/// </remarks>
internal sealed class JoinCompletion(EngineContext context) : IEnginePart
{
    /// <summary>
    /// The maximum number of members that a node greets. Any others learn of the node by gossip. Without a limit, the cost of many simultaneous joins would
    /// grow quadratically.
    /// </summary>
    private const int MaxGreeted = 32;

    /// <summary>
    /// The maximum number of greetings to a member that does not acknowledge. A member that has just crashed must not delay this node's startup for long.
    /// </summary>
    private const int MaxAttempts = 2;

    /// <summary>
    /// The base of the sequence numbers for this class's pings. It is far above the numbers of the failure detector's pings, so their acknowledgements cannot
    /// be confused.
    /// </summary>
    private const ulong FirstSequence = 1UL << 34;

    private readonly List<Request> _pending = [];
    private readonly HashSet<NodeInstance> _greeted = [];
    private ulong _sequence = FirstSequence;

    private enum Step
    {
        /// <summary>The host has sent the version of its entry for each member, and this node has requested the entries that it lacks.</summary>
        Compared,

        /// <summary>The host has sent the requested entries.</summary>
        Fetched,

        /// <summary>A member has acknowledged a greeting.</summary>
        Greeted,
    }

    public Instant NextDeadline
    {
        get
        {
            var next = Instant.Never;
            foreach (var request in _pending)
            {
                next = Instant.Min(next, request.Deadline);
            }

            return next;
        }
    }

    /// <summary>Starts the introduction. Call it after a host accepted the node and the first packet of the view exchange was queued.</summary>
    public void Begin(NodeInstance host, in NodeEndpoint endpoint)
    {
        _greeted.Add(host); // JoinRequester has already sent this node's state to the host
        PingHost(Step.Compared, host, endpoint);
    }

    /// <summary>Handles an acknowledgement. Returns false if it is not for a ping that this class sent.</summary>
    public bool OnAck(in ProbeMessage ack)
    {
        if (ack.Sequence <= FirstSequence || ack.Sequence > _sequence)
        {
            return false;
        }

        for (var i = 0; i < _pending.Count; i++)
        {
            if (_pending[i].Sequence == ack.Sequence)
            {
                var answered = _pending[i];
                _pending.RemoveAt(i);
                Continue(answered);
                break;
            }
        }

        return true;
    }

    /// <summary>Handles a connection that could not be opened or that broke.</summary>
    public void OnConnectionLost(NodeEndpoint endpoint)
    {
        if (_pending.RemoveAll(request => request.Endpoint == endpoint) > 0)
        {
            CompleteIfDone();
        }
    }

    public void OnTick()
    {
        if (context.Now.Time >= NextDeadline)
        {
            Retry(context.Now.Time);
        }
    }

    public void Stop() => _pending.Clear();

    private void Retry(Instant now)
    {
        var expired = _pending.FindAll(request => request.Deadline <= now);
        _pending.RemoveAll(request => request.Deadline <= now);
        foreach (var request in expired)
        {
            var mayRetry = request.Step == Step.Greeted && request.Attempts < MaxAttempts;
            if (mayRetry && context.Table.FindInstance(request.To) is { } member)
            {
                Greet(member, request.Attempts + 1);
            }
        }

        CompleteIfDone();
    }

    private void Continue(in Request answered)
    {
        if (answered.Step == Step.Compared)
        {
            PingHost(Step.Fetched, answered.To, answered.Endpoint);
            return;
        }

        if (answered.Step == Step.Fetched && !context.Options.IsClient)
        {
            GreetMembers();
        }

        CompleteIfDone();
    }

    private void GreetMembers()
    {
        foreach (var member in context.Table.All)
        {
            if (_greeted.Count > MaxGreeted)
            {
                return;
            }

            if (member.State == MemberState.Alive && member.Slot != MemberTable.LocalSlot && _greeted.Add(member.Instance))
            {
                Greet(member, attempts: 1);
            }
        }
    }

    private void PingHost(Step step, NodeInstance host, in NodeEndpoint endpoint)
    {
        var writer = context.Packets.BeginFrame();
        new ProbeMessage { Sequence = ++_sequence, Target = host }.Write(ref writer, MessageKind.Ping);
        context.Packets.SendFrame(ref writer, endpoint);
        _pending.Add(new Request(_sequence, step, host, endpoint, context.Now.Time + context.Timing.JoinTimeout, 1));
    }

    private void Greet(Member member, int attempts)
    {
        var writer = context.Packets.BeginDatagram();
        new ProbeMessage { Sequence = ++_sequence, Target = member.Instance }.Write(ref writer, MessageKind.Ping);
        context.Self.ToStatement(context.Now.Time, history: false).Write(ref writer);
        var since = default(MetadataPosition);
        MetadataMessage.Write(ref writer, context.Self, ref since);
        context.Packets.SendTo(ref writer, member);
        _pending.Add(new Request(_sequence, Step.Greeted, member.Instance, member.Endpoint, context.Now.Time + context.Timing.ProbeTimeout, attempts));
    }

    private void CompleteIfDone()
    {
        if (_pending.Count == 0)
        {
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.Introduced) { Subject = context.Self.Instance });
        }
    }

    private readonly record struct Request(ulong Sequence, Step Step, NodeInstance To, NodeEndpoint Endpoint, Instant Deadline, int Attempts);
}
