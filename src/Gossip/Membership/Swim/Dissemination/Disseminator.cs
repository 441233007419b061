using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// Spreads rumours, the updates that nodes pass on by gossip. Rumours fill the free space of other packets, and are also sent in dedicated rounds while any
/// are queued. System rumours (about members and their metadata) and users' broadcasts have separate queues. The two queues share the space in packets, so
/// neither starves the other.
/// </summary>
internal sealed class Disseminator : IEnginePart
{
    /// <summary>The fraction of a packet's free space that is reserved for queued broadcasts when system rumours are written first.</summary>
    private const double UserShare = 0.4;

    /// <summary>
    /// Eager rounds are extra rounds that a new rumour triggers, so that it does not wait for the next regular round. The interval between them is the gossip
    /// interval divided by this number.
    /// </summary>
    private const int EagerIntervalDivisor = 16;

    /// <summary>The number of eager rounds after a new rumour.</summary>
    /// <remarks>
    /// In r eager rounds, each node that has the rumour sends it to r · fanout others. A fraction e^-(r · fanout) of all members must then wait for a
    /// regular round: 5 % for one eager round, 0.25 % for two. Eager rounds do not change the total number of transmissions.
    /// </remarks>
    private const int EagerRounds = 2;

    private readonly EngineContext _context;
    private readonly RumourQueue _system;
    private readonly RumourQueue _user;
    private readonly RumourWriter<WireWriter> _tryWrite;
    private readonly Func<Member, bool> _isNewReceiver;
    private readonly List<int> _receivers = [];
    private int _receiver;
    private int _maxPosition;
    private int _eagerRounds;
    private bool _broadcastsFirst;
    private bool _ringIsDue; // a new broadcast has yet to be sent to this node's two neighbours on the Ring
    private Instant _nextRound = Instant.Never;
    private Instant _lastRound = Instant.LongAgo;

    public Disseminator(EngineContext context)
    {
        _context = context;
        _system = new RumourQueue(context.Options.MaxSystemRumours, int.MaxValue);
        _user = new RumourQueue(context.Options.MaxUserRumours, context.Options.MaxUserRumourBytes);
        _tryWrite = TryWrite;
        _isNewReceiver = member => member.Slot != MemberTable.LocalSlot && !_receivers.Contains(member.Slot);
    }

    public Instant NextDeadline => _nextRound;

    /// <summary>
    /// The number of changes to members, tags and metadata so far. Each change brings the next view exchange forward. Suspicions are not counted, because
    /// view exchanges do not carry them.
    /// </summary>
    public long Changes { get; private set; }

    public RumourQueue System => _system;

    public RumourQueue User => _user;

    /// <summary>Spreads the state of a member.</summary>
    public void SpreadMember(Member member) => Enqueue(new RumourKey(RumourKind.Member, member.Slot, default, 0));

    /// <summary>Spreads the rumour that <paramref name="accuser"/> suspects a member.</summary>
    public void SpreadAccusation(Member member, NodeId accuser) => Enqueue(new RumourKey(RumourKind.Accusation, member.Slot, accuser, 0));

    /// <summary>Spreads the changes to a member's metadata entries that were made after <paramref name="since"/>.</summary>
    public void SpreadMetadata(Member member, MetadataPosition since) => Enqueue(new RumourKey(RumourKind.Metadata, member.Slot, default, 0), since);

    /// <summary>Whether a user's broadcast fits in the queue without evicting another broadcast.</summary>
    public bool HasRoomFor(int payloadBytes) => _user.HasRoom(payloadBytes);

    public void SpreadBroadcast(NodeId origin, ulong sequence, byte[] payload)
    {
        _user.Add(new RumourKey(RumourKind.Broadcast, MemberTable.LocalSlot, origin, sequence), payload: payload);
        _ringIsDue = true;
        ScheduleRound();
    }

    /// <summary>Spreads an offer, which announces a broadcast that is too large to be a rumour. Members then fetch the broadcast.</summary>
    public void SpreadOffer(NodeId origin, ulong sequence, byte[] offer)
    {
        _user.Add(new RumourKey(RumourKind.Offer, MemberTable.LocalSlot, origin, sequence), payload: offer);
        _ringIsDue = true;
        ScheduleRound();
    }

    /// <summary>Removes the rumours about a member whose slot in the member table is about to be reused.</summary>
    public void Forget(Member member)
    {
        _system.Remove(new RumourKey(RumourKind.Member, member.Slot, default, 0));
        _system.Remove(new RumourKey(RumourKind.Metadata, member.Slot, default, 0));
    }

    /// <summary>Fills the free space of a packet with rumours. <paramref name="receiver"/> is the receiver's slot in the member table.</summary>
    public void Piggyback(ref WireWriter writer, int receiver)
    {
        if (_system.Count == 0 && _user.Count == 0)
        {
            return;
        }

        _receiver = receiver;
        var limit = _context.Timing.RetransmitLimit(_context.Table.PresentCount);
        var capacity = writer.Position + writer.Remaining;
        _broadcastsFirst = !_broadcastsFirst;
        if (_broadcastsFirst)
        {
            // Users' broadcasts go first in every second packet, because a single broadcast may need the whole packet.
            _maxPosition = capacity;
            _user.Fill(ref writer, limit, _tryWrite);
        }

        _maxPosition = _user.Count == 0 || _broadcastsFirst ? capacity : capacity - (int)(writer.Remaining * UserShare);
        _system.Fill(ref writer, limit, _tryWrite);
        _maxPosition = capacity;
        if (!_broadcastsFirst)
        {
            _user.Fill(ref writer, limit, _tryWrite);
        }
    }

    public void OnTick()
    {
        if (_context.Now.Time < _nextRound)
        {
            return;
        }

        SendRound();
        _lastRound = _context.Now.Time;
        _eagerRounds = Math.Max(0, _eagerRounds - 1);
        var interval = _eagerRounds > 0 ? EagerInterval : _context.Timing.GossipInterval;
        _nextRound = _system.Count + _user.Count > 0 ? _lastRound + interval : Instant.Never;
    }

    public void Stop()
    {
        // The rumour of the leave must still spread.
    }

    private TimeSpan EagerInterval => _context.Timing.GossipInterval.DividedBy(EagerIntervalDivisor);

    /// <summary>Queues a rumour. Does not queue it on a client, because all of a client's information comes from members.</summary>
    private void Enqueue(RumourKey key, MetadataPosition since = default)
    {
        if (key.Kind != RumourKind.Accusation)
        {
            Changes++;
        }

        if (!_context.Options.IsClient)
        {
            _system.Add(key, since);
            ScheduleRound();
        }
    }

    private void ScheduleRound()
    {
        _eagerRounds = EagerRounds;
        var earliest = Instant.Max(_context.Now.Time, _lastRound + EagerInterval);
        _nextRound = Instant.Min(_nextRound, earliest);
    }

    private void SendRound()
    {
        _receivers.Clear();
        if (_ringIsDue)
        {
            _ringIsDue = false;
            var (before, after) = MemberRing.Neighbours(_context.Table);
            SendTo(before);
            SendTo(after == before ? null : after);
        }

        for (var i = 0; i < _context.Timing.GossipFanout && _system.Count + _user.Count > 0; i++)
        {
            if (!SendTo(_context.PickPresent(_isNewReceiver)))
            {
                break;
            }
        }
    }

    /// <summary>Sends as many rumours as fit in one packet. Returns false if there is no receiver.</summary>
    private bool SendTo(Member? receiver)
    {
        if (receiver is null)
        {
            return false;
        }

        _receivers.Add(receiver.Slot);
        var writer = _context.Packets.BeginDatagram();
        Piggyback(ref writer, receiver.Slot);
        if (writer.Position > PacketHeader.Size)
        {
            _context.Packets.SendTo(ref writer, receiver);
        }

        return true;
    }

    private RumourResult TryWrite(ref WireWriter writer, in Rumour rumour)
    {
        var start = writer.Position;
        var result = Write(ref writer, in rumour);
        if (result == RumourResult.Written && (writer.Overflowed || writer.Position > _maxPosition))
        {
            writer.Rollback(start);
            return RumourResult.DoesNotFit;
        }

        return result;
    }

    private RumourResult Write(ref WireWriter writer, in Rumour rumour)
    {
        if (rumour.Key.Kind is RumourKind.Broadcast or RumourKind.Offer)
        {
            writer.Bytes((int)(rumour.Key.Kind == RumourKind.Offer ? MessageKind.BroadcastOffer : MessageKind.Broadcast), rumour.Payload);
            return RumourResult.Written;
        }

        var member = _context.Table[rumour.Key.Slot];
        if (member is null)
        {
            return RumourResult.Obsolete;
        }

        switch (rumour.Key.Kind)
        {
            case RumourKind.Member:
                // A live member knows its own state. A member that is believed dead must receive the rumour, so that it can refute it.
                if (_receiver == rumour.Key.Slot && !member.IsGone)
                {
                    return KeepForOthers(member);
                }

                member.WriteStatement(ref writer, _context.Now.Time);
                return RumourResult.Written;
            case RumourKind.Accusation:
                // Since the rumour was queued, the slot may have been reused, or the member may have refuted the accusation. Drop the rumour unless its
                // accuser is one of the member's current accusers.
                if (member.Suspicion?.Accusers.Contains(rumour.Key.Source) != true)
                {
                    return RumourResult.Obsolete;
                }

                WriteAccusation(ref writer, member, rumour.Key.Source);
                return RumourResult.Written;
            default:
                return _receiver == member.Slot ? KeepForOthers(member) : WriteMetadata(ref writer, member, rumour.Since);
        }
    }

    /// <summary>
    /// Decides what happens to a rumour that this receiver does not need. The rumour stays queued for the other members. If there are no other members, the
    /// rumour is dropped, because it would otherwise stay queued forever.
    /// </summary>
    private RumourResult KeepForOthers(Member receiver)
    {
        var peers = _context.Table.PresentCount - (_context.Self.IsPresent ? 1 : 0);
        var others = receiver.IsPresent ? peers - 1 : peers;
        return others > 0 ? RumourResult.Withheld : RumourResult.Obsolete;
    }

    /// <summary>Writes a statement that <paramref name="accuser"/> suspects a member.</summary>
    public void WriteAccusation(ref WireWriter writer, Member member, NodeId accuser)
    {
        var statement = member.ToStatement(_context.Now.Time, history: false);
        statement.State = MemberState.Suspect;
        statement.Accuser = accuser;
        statement.Write(ref writer);
    }

    private static RumourResult WriteMetadata(ref WireWriter writer, Member member, MetadataPosition since)
    {
        // Never send only part of a change, because later rumours would not complete it. If the change is too large even for an empty packet, send only the
        // version of the metadata entries (an advert). The receiver then fetches the change.
        var start = writer.Position;
        var written = MetadataMessage.Write(ref writer, member, ref since);
        if (written == DeltaWritten.Complete || (written == DeltaWritten.Advert && start == PacketHeader.Size))
        {
            return RumourResult.Written;
        }

        writer.Rollback(start);
        return start > PacketHeader.Size ? RumourResult.DoesNotFit : WriteAdvert(ref writer, member);
    }

    private static RumourResult WriteAdvert(ref WireWriter writer, Member member)
    {
        var nothingMissing = member.Metadata.Position;
        MetadataMessage.Write(ref writer, member, ref nothingMissing);
        return RumourResult.Written;
    }
}
