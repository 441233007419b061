using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// Keeps a client's view of the members up to date. A client is not a member, so no node dials it or gossips to it. Instead it polls one member, its
/// contact, over a connection that the client opened.
/// </summary>
/// <remarks>
/// If the contact stops answering, the client switches to another member that it knows. If none of the known members answers, the client forgets them and joins
/// again through its seeds. A report of their deaths may never come, because a cluster that restarted at other addresses does not know the old members.
/// </remarks>
internal sealed class ClientViewPoller(EngineContext context, AntiEntropy antiEntropy) : IEnginePart
{
    /// <summary>
    /// The number of consecutive unanswered pings after which the client switches to another contact. A short pause on the contact can delay one answer,
    /// and a busy network can delay two.
    /// </summary>
    private const int MaxUnanswered = 3;

    /// <summary>
    /// The base of the sequence numbers for the client's pings. It is far above the numbers of the failure detector's pings, so their acknowledgements cannot
    /// be confused.
    /// </summary>
    private const ulong FirstSequence = 1UL << 33;

    /// <summary>The sequence number of <see cref="CheckUnknown"/>. It is outside the range of polls, so the receiver does not become the contact.</summary>
    private const ulong CheckSequence = FirstSequence - 1;

    private readonly HashSet<NodeId> _tried = [];
    private readonly Dictionary<NodeId, int> _unansweredChecks = [];
    private readonly HashSet<Member> _suspects = [];
    private List<Member> _forgotten = [];
    private NodeId _contact;
    private ulong _lastSequence = FirstSequence;
    private int _unanswered;
    private Instant _next = Instant.Never;

    public Instant NextDeadline => _next;

    /// <summary>Whether a ping is a client's poll. The pings of members have other ranges of sequence numbers.</summary>
    public static bool IsPoll(in ProbeMessage ping) => ping.Sequence / FirstSequence == 1;

    public void Start() => _next = context.Now.Time;

    public void Stop() => _next = Instant.Never;

    public void OnTick()
    {
        if (context.Now.Time < _next)
        {
            return;
        }

        _next = context.Now.Time + context.Timing.ProbeInterval;
        if (GetOrChooseContact() is { } contact)
        {
            Poll(contact);
            CorrectGenerations();
        }

        if (antiEntropy.UnknownToContact.Count + _unansweredChecks.Count > 0)
        {
            CheckUnknown();
        }
    }

    /// <summary>Handles an acknowledgement. Returns false if it is not for a ping that this class sent.</summary>
    public bool OnAck(in ProbeMessage ack, NodeId from)
    {
        if (ack.Sequence == CheckSequence)
        {
            return _unansweredChecks.Remove(from);
        }

        if (ack.Sequence <= FirstSequence || ack.Sequence > _lastSequence)
        {
            return false;
        }

        if (from == _contact)
        {
            _unanswered = 0;
            _tried.Clear();
            EndSuspicions();
        }

        return true;
    }

    public void OnSuspicion(ContactSuspicion suspicion, NodeId from)
    {
        if (from == _contact && context.Table.FindInstance(suspicion.Member) is { IsClient: false } member && _suspects.Add(member))
        {
            member.IsSuspectedByContact = true;
            context.Outbox.ViewChanged = true;
        }
    }

    /// <summary>Handles a ping. While the polls wait behind a slow upload, the contact's pings show that it runs, and that the upload arrives.</summary>
    public void OnPing(NodeId from)
    {
        if (from == _contact)
        {
            _unanswered = 0;
        }
    }

    /// <summary>
    /// Handles a connection that could not be opened or that broke. If it was the connection to the contact, switches to another member at once.
    /// </summary>
    public void OnConnectionLost(in NodeEndpoint endpoint)
    {
        if (_next != Instant.Never && context.Table.TryFind(_contact, out var contact) && contact.Endpoint == endpoint)
        {
            _unanswered = MaxUnanswered;
            _next = context.Now.Time;
        }
    }

    /// <summary>Gets the contact, or chooses another one if it has failed. If all members have failed, forgets them and returns null.</summary>
    private Member? GetOrChooseContact()
    {
        // An answer may wait behind a slow download.
        var isPresent = context.Table.TryFind(_contact, out var contact) && contact.IsPresent;
        if (isPresent && (_unanswered < MaxUnanswered || context.Options.IsReceivingFrom(contact!.Endpoint)))
        {
            return contact;
        }

        if (!_contact.IsNone)
        {
            _tried.Add(_contact);
        }

        _contact = default;
        _unanswered = 0;
        if (context.PickPresent(member => member.Slot != MemberTable.LocalSlot && !_tried.Contains(member.Id)) is { } next)
        {
            _contact = next.Id;
            return next;
        }

        ForgetAll();
        return null;
    }

    /// <summary>The contact repeats those that still hold. So no suspicion outlasts the contact that has it.</summary>
    private void EndSuspicions()
    {
        foreach (var member in _suspects)
        {
            member.IsSuspectedByContact = false;
            context.Outbox.ViewChanged = true;
        }

        _suspects.Clear();
    }

    private void Poll(Member contact)
    {
        _unanswered++;
        var writer = context.Packets.BeginFrame();
        new ProbeMessage { Sequence = ++_lastSequence, Target = contact.Instance, Features = context.Self.Features }.Write(ref writer, MessageKind.Ping);
        antiEntropy.WriteDigest(ref writer);
        context.Packets.SendFrame(ref writer, contact);
    }

    /// <summary>
    /// Pings the members that the contact does not know, and forgets those that do not answer. They may belong to a cluster that has restarted with only
    /// some of its addresses, so that no member will ever report their deaths. Or only this client has heard them refute a death, behind a partition.
    /// </summary>
    private void CheckUnknown()
    {
        foreach (var known in _unansweredChecks.Keys.Except(antiEntropy.UnknownToContact).ToList())
        {
            _unansweredChecks.Remove(known);
        }

        foreach (var id in antiEntropy.UnknownToContact)
        {
            if (!context.Table.TryFind(id, out var member))
            {
                continue;
            }

            var checks = _unansweredChecks.GetValueOrDefault(id) + 1;
            _unansweredChecks[id] = checks;
            if (checks > MaxUnanswered)
            {
                context.Table.Remove(member);
                context.Outbox.ViewChanged = true;
            }
            else
            {
                var writer = context.Packets.BeginDatagram();
                new ProbeMessage { Sequence = CheckSequence, Target = member.Instance, Features = context.Self.Features }.Write(ref writer, MessageKind.Ping);
                context.Packets.SendFrame(ref writer, member);
            }
        }

        antiEntropy.UnknownToContact.Clear();
    }

    /// <summary>
    /// Makes a member raise its generation if it has restarted with a lower one, after its clock went back. This client may be the only node that remembers the
    /// higher generation, and it never sends messages to a lower one.
    /// </summary>
    private void CorrectGenerations()
    {
        foreach (var former in _forgotten)
        {
            if (!context.Table.TryFind(former.Id, out var member) || !member.IsPresent)
            {
                continue;
            }

            if (member.Endpoint == former.Endpoint && member.Instance.Generation < former.Instance.Generation)
            {
                var writer = context.Packets.BeginFrame();
                former.ToStatement(context.Now.Time, history: false).Write(ref writer);
                context.Packets.SendFrame(ref writer, member);
            }
        }
    }

    private void ForgetAll()
    {
        _tried.Clear();
        var known = context.Table.All.Where(static member => member.Slot != MemberTable.LocalSlot).ToList();
        if (known.Count > 0)
        {
            _forgotten = known;
        }

        foreach (var member in known)
        {
            context.Table.Remove(member);
            context.Outbox.ViewChanged = true;
        }
    }
}
