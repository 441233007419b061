using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>
/// Keeps the view of a client up to date. A client is not a member and no node dials it, so it asks one member at a time, its contact, over
/// the stream that it dialled.
/// </summary>
/// <remarks>
/// When the contact is lost, the client asks another member that it knows. When all have failed, it forgets them and joins again through
/// its seeds. It must forget them itself, because a cluster that restarted at other addresses cannot report the old members as dead.
/// </remarks>
internal sealed class ClientContact(EngineContext context, AntiEntropy antiEntropy)
{
    /// <summary>
    /// The number of unanswered questions in a row after which the contact counts as lost. A short pause of the contact can delay one
    /// answer, and a loaded network two.
    /// </summary>
    private const int MaxUnanswered = 3;

    /// <summary>
    /// The sequence numbers of the client's questions begin here. Those of probes count up from a small number, so the two never meet.
    /// </summary>
    private const ulong FirstSequence = 1UL << 33;

    private readonly HashSet<NodeId> _tried = [];
    private NodeId _contact;
    private ulong _asked = FirstSequence;
    private int _unanswered;
    private long _next = long.MaxValue;

    public long NextDeadline => _next;

    public void Start() => _next = context.Now.Ticks;

    public void Stop() => _next = long.MaxValue;

    public void OnTick()
    {
        if (context.Now.Ticks < _next)
        {
            return;
        }

        _next = context.Now.Ticks + context.Timing.ProbeInterval.Ticks;
        if (Contact() is { } contact)
        {
            Ask(contact);
        }
    }

    /// <summary>Handles an acknowledgement. Returns false when it answers no question of this client.</summary>
    public bool OnAck(in ProbeMessage ack, NodeId from)
    {
        if (ack.Sequence <= FirstSequence || ack.Sequence > _asked)
        {
            return false;
        }

        if (from == _contact)
        {
            _unanswered = 0;
            _tried.Clear();
        }

        return true;
    }

    /// <summary>Handles a stream that could not be opened or that broke. If it led to the contact, another member is asked at once.</summary>
    public void OnLost(in NodeEndpoint endpoint)
    {
        if (_next != long.MaxValue && context.Table.TryFind(_contact, out var contact) && contact.Endpoint == endpoint)
        {
            _unanswered = MaxUnanswered;
            _next = context.Now.Ticks;
        }
    }

    /// <summary>Gets the contact, or chooses another one when it is lost. When all members have failed, forgets them and returns null.</summary>
    private Member? Contact()
    {
        if (_unanswered < MaxUnanswered && context.Table.TryFind(_contact, out var contact) && contact.IsPresent)
        {
            return contact;
        }

        if (!_contact.IsNone)
        {
            _tried.Add(_contact);
        }

        (_contact, _unanswered) = (default, 0);
        if (context.PickPresent(member => member.Slot != MemberTable.LocalSlot && !_tried.Contains(member.Id)) is { } next)
        {
            _contact = next.Id;
            return next;
        }

        ForgetAll();
        return null;
    }

    private void Ask(Member contact)
    {
        _unanswered++;
        var writer = context.Packets.BeginFrame();
        new ProbeMessage { Sequence = ++_asked, Target = contact.Instance }.Write(ref writer, MessageKind.Ping);
        antiEntropy.WriteDigest(ref writer);
        context.Packets.Stream(ref writer, contact);
    }

    private void ForgetAll()
    {
        _tried.Clear();
        List<Member> known = [];
        foreach (var member in context.Table.All)
        {
            if (member.Slot != MemberTable.LocalSlot)
            {
                known.Add(member);
            }
        }

        foreach (var member in known)
        {
            context.Table.Remove(member);
            context.Outbox.ViewChanged = true;
        }
    }
}
