using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// Delivers the broadcasts that a member missed, like the lazy push of Plumtree (Leitão et al. 2007). Nodes send digests that list the broadcasts they
/// keep, grouped by origin (sending node). The receiver of a digest requests the broadcasts that it lacks.
/// </summary>
/// <remarks>
/// In each round, a node sends a digest to a random member and to one of its two neighbours on the <see cref="MemberRing"/>. The neighbours ensure that no
/// member is left out for long. A node that keeps no broadcasts sends no digests, unless it has just joined.
/// </remarks>
internal sealed class BroadcastRepair : IEnginePart
{
    private const int RangeField = 1;
    private const int AsksField = 2;

    /// <summary>The bytes reserved at the end of a digest, for the flag that asks for an answer and for a multi-byte length prefix.</summary>
    private const int DigestTrailerSize = 4;

    /// <summary>
    /// The number of rounds in which a node that has just joined sends digests even if it keeps no broadcasts. One digest is not enough, because the node
    /// ignores broadcasts from origins that it does not know yet.
    /// </summary>
    private const int NewcomerRounds = 4;

    private readonly EngineContext _context;
    private readonly BroadcastWindow _window;
    private readonly BroadcastTiming _timing;
    private readonly MissingBroadcasts _wanted = new();
    private readonly BroadcastAnswers _answers;
    private readonly BroadcastRequests _requests;
    private readonly Func<Member, bool> _isPeer = member => member.Slot != MemberTable.LocalSlot;
    private long _digestNumber; // counts the received digests, and so identifies the latest one
    private TimeSpan _interval;
    private Instant _nextRound = Instant.Never;
    private int _newcomerRounds;
    private int _firstOriginIndex;
    private bool _useSuccessor;
    private bool _stopped;

    public BroadcastRepair(EngineContext context, BroadcastWindow window, BroadcastTiming timing)
    {
        _context = context;
        _window = window;
        _timing = timing;
        _answers = new BroadcastAnswers(context, window);
        _requests = new BroadcastRequests(context, _wanted, timing);
    }

    public Instant NextDeadline => Instant.Min(_nextRound, _wanted.NextDeadline);

    /// <summary>The number of broadcasts that this node knows it lacks.</summary>
    public int WantedCount => _wanted.Count;

    private bool IsEnabled => _window.IsEnabled && !_stopped && !_context.Options.IsClient;

    /// <summary>
    /// Brings the next round of digests forward. Call it when a node may lack a broadcast: after a new broadcast, a join, or the return of a dead member.
    /// </summary>
    public void ScheduleRound()
    {
        if (IsEnabled)
        {
            _interval = _timing.ShortestInterval;
            _nextRound = Instant.Min(_nextRound, _context.Now.Time + WithJitter(_interval));
        }
    }

    /// <summary>Asks the host (the node that accepted this node's join) which broadcasts it keeps.</summary>
    public void OnJoined(in NodeEndpoint host)
    {
        if (IsEnabled)
        {
            _newcomerRounds = NewcomerRounds;
            ScheduleRound();
            var writer = _context.Packets.BeginFrame();
            WriteDigest(ref writer, wantsAnswer: true, digestNumber: 0);
            _context.Packets.SendFrame(ref writer, host);
        }
    }

    /// <summary>Handles a connection that could not be opened, broke or was closed.</summary>
    public void OnConnectionLost(in NodeEndpoint endpoint) => _wanted.OnConnectionLost(endpoint, _context.Now.Time);

    /// <summary>Handles the arrival of a broadcast. Returns its entry in the list of missing broadcasts, or null if it was not listed.</summary>
    public MissingBroadcast? OnArrived(NodeInstance origin, ulong sequence) => _wanted.Remove(origin, sequence, _context.Now.Time);

    public void Stop()
    {
        _stopped = true;
        _nextRound = Instant.Never;
        _wanted.Clear();
    }

    public void OnTick()
    {
        var now = _context.Now.Time;
        if (now >= _wanted.NextDeadline)
        {
            _requests.SendDueRequests();
        }

        if (now >= _nextRound)
        {
            SendDigests();
        }
    }

    /// <summary>
    /// Handles a digest, and requests the listed broadcasts that this node lacks. If the digest asks for an answer and its sender lacks broadcasts, replies
    /// with a digest that lists them.
    /// </summary>
    public void OnDigest(ReadOnlySpan<byte> body, in PacketSource source, Member? sender)
    {
        if (!IsEnabled || sender is null)
        {
            return;
        }

        _window.Expire(_context.Now.Time);
        _digestNumber++;
        var wantsAnswer = false;
        var reader = new WireReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case AsksField:
                    reader.Read(ref wantsAnswer);
                    break;
                case RangeField when reader.Type == WireType.Bytes && BroadcastRange.TryRead(reader.Bytes, out var range):
                    AddMissing(range, sender, isOffered: false);
                    if (_window.TryFind(range.Origin, out var origin))
                    {
                        origin.LastComparison = (_digestNumber, origin.HasAnyNotIn(range));
                    }

                    break;
            }
        }

        if (wantsAnswer && !reader.Malformed && PeerLacksAny())
        {
            Answer(source, sender);
        }
    }

    /// <summary>Handles an offer: a rumour that announces a broadcast too large to be a rumour itself.</summary>
    public void OnOffer(ReadOnlySpan<byte> body, Member? sender)
    {
        if (IsEnabled && sender is not null && BroadcastRange.TryRead(body, out var range))
        {
            AddMissing(range, sender, isOffered: true);
        }
    }

    public void OnWant(ReadOnlySpan<byte> body, in PacketSource source, Member? sender)
    {
        if (IsEnabled && sender is not null)
        {
            _window.Expire(_context.Now.Time);
            _answers.OnWant(body, source, sender);
        }
    }

    private void AddMissing(in BroadcastRange range, Member holder, bool isOffered)
    {
        if (!Broadcasts.IsGenerationKnown(_context, range.Origin))
        {
            return; // a later digest lists these broadcasts again, and by then the origin may be known
        }

        for (var i = 0; i < range.BitCount; i++)
        {
            if (BroadcastRange.IsSet(range.Held, i) && _window.IsMissing(range.Origin, range.First + (ulong)i))
            {
                _wanted.Add(range.Origin, range.First + (ulong)i, holder.Id, BroadcastRange.IsSet(range.Large, i), isOffered, _context.Now.Time);
            }
        }
    }

    private void SendDigests()
    {
        var now = _context.Now.Time;
        _window.Expire(now);
        if (_window.Count == 0 && _newcomerRounds == 0)
        {
            _nextRound = Instant.Never;
            return;
        }

        _newcomerRounds = Math.Max(0, _newcomerRounds - 1);
        _nextRound = now + WithJitter(_interval);
        _interval = TimeSpan.Min(_interval * 2, _timing.LongestInterval);
        var (before, after) = MemberRing.Neighbours(_context.Table);
        _useSuccessor = !_useSuccessor;
        var neighbour = _useSuccessor ? after : before;
        SendDigest(neighbour, mayDial: true);
        var other = _context.PickPresent(_isPeer);
        SendDigest(other == neighbour ? null : other, mayDial: false);
    }

    /// <summary>
    /// Sends a digest, as a datagram if it fits. A larger digest is sent over a connection if <paramref name="mayDial"/> is true, and is truncated
    /// otherwise. Only neighbours are dialled, because dialling random members would soon open a connection to every member.
    /// </summary>
    private void SendDigest(Member? member, bool mayDial)
    {
        if (member is null)
        {
            return;
        }

        var writer = _context.Packets.BeginDatagram();
        if (WriteDigest(ref writer, wantsAnswer: true, digestNumber: 0) || !mayDial)
        {
            _context.Packets.SendWithRumours(ref writer, member);
            return;
        }

        var frame = _context.Packets.BeginFrame();
        WriteDigest(ref frame, wantsAnswer: true, digestNumber: 0);
        _context.Packets.SendFrame(ref frame, member);
    }

    private bool PeerLacksAny()
    {
        foreach (var origin in _window.ActiveOrigins)
        {
            if (PeerLacksAnyFrom(origin, _digestNumber))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Whether the sender of a received digest lacks a broadcast from an origin. If the digest omits the origin, its sender has none of that origin's
    /// broadcasts.
    /// </summary>
    private static bool PeerLacksAnyFrom(SenderBroadcastLog origin, long digestNumber) =>
        origin.LastComparison.Number != digestNumber || origin.LastComparison.Lacks;

    private void Answer(in PacketSource source, Member sender)
    {
        if (!_answers.TryConsumeBudget(_context.Options.MaxDatagramSize))
        {
            return;
        }

        var writer = source.IsStream ? _context.Packets.BeginFrame() : _context.Packets.BeginDatagram();
        if (WriteDigest(ref writer, wantsAnswer: false, _digestNumber) || source.IsStream)
        {
            _context.Packets.Reply(ref writer, source, sender);
            return;
        }

        var frame = _context.Packets.BeginFrame();
        WriteDigest(ref frame, wantsAnswer: false, _digestNumber);
        _context.Packets.SendFrame(ref frame, sender);
    }

    /// <summary>
    /// Writes a digest of the kept broadcasts. If some origins do not fit, the next digest starts with them. Only a complete digest asks for an answer,
    /// because an incomplete one does not show what this node lacks.
    /// </summary>
    /// <param name="writer">The packet to write to.</param>
    /// <param name="wantsAnswer">Whether to ask the receiver to list the broadcasts that this node lacks.</param>
    /// <param name="digestNumber">
    /// The number of the received digest that is being answered, or 0 to list all origins. An answer lists only the origins from which the other node lacks
    /// a broadcast.
    /// </param>
    /// <returns>True if the whole digest fits.</returns>
    private bool WriteDigest(ref WireWriter writer, bool wantsAnswer, long digestNumber)
    {
        Span<byte> held = stackalloc byte[BroadcastRange.MaxBitmap];
        Span<byte> large = stackalloc byte[BroadcastRange.MaxBitmap];
        var origins = _window.ActiveOrigins;
        var mark = writer.Begin((int)MessageKind.BroadcastDigest);
        for (var i = 0; i < origins.Count; i++)
        {
            var origin = origins[(_firstOriginIndex + i) % origins.Count];
            if (digestNumber != 0 && !PeerLacksAnyFrom(origin, digestNumber))
            {
                continue;
            }

            var before = writer.Position;
            BroadcastRange.Write(ref writer, RangeField, origin.ToRange(held, large));
            if (writer.Overflowed || writer.Remaining < DigestTrailerSize)
            {
                writer.Rollback(before);
                writer.End(mark);
                _firstOriginIndex = (_firstOriginIndex + i) % origins.Count;
                return false;
            }
        }

        writer.Flag(AsksField, wantsAnswer);
        writer.End(mark);
        return true;
    }

    /// <summary>
    /// Returns a random time between 0.5 and 1.5 periods, so that nodes that received the same broadcast do not send their digests in lockstep.
    /// </summary>
    private TimeSpan WithJitter(TimeSpan period) => period.DividedBy(2) + _context.Random.NextDuration(period);
}
