using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>
/// Delivers broadcasts that rumours missed, like the lazy push of Plumtree (Leitão et al. 2007): nodes send digests of the broadcasts that
/// they keep, and a receiver requests what it lacks.
/// </summary>
/// <remarks>
/// Each round of digests goes to a random member and to one of the two neighbours on the <see cref="Ring"/>, so that no member is left out
/// for long. A node that keeps nothing sends nothing.
/// </remarks>
internal sealed class BroadcastRepair
{
    private const int RangeField = 1;
    private const int AsksField = 2;

    /// <summary>The bytes reserved after the ranges of a digest: for the flag that asks for an answer, and for a length prefix of more than one byte.</summary>
    private const int DigestEnd = 4;

    /// <summary>
    /// The number of rounds in which a newcomer sends digests although it keeps nothing. When it joins, it knows few of the members that
    /// sent broadcasts.
    /// </summary>
    private const int NewcomerRounds = 4;

    private readonly EngineContext _context;
    private readonly BroadcastWindow _window;
    private readonly BroadcastTiming _timing;
    private readonly WantedBroadcasts _wanted = new();
    private readonly BroadcastAnswers _answers;
    private readonly BroadcastRequests _requests;
    private readonly Func<Member, bool> _isPeer = member => member.Slot != MemberTable.LocalSlot;
    private long _comparison; // the number of received digests; each is compared with the kept broadcasts
    private long _interval;
    private long _nextRound = long.MaxValue;
    private int _newcomerRounds;
    private int _firstReceiver;
    private bool _neighbourAfter;
    private bool _stopped;

    public BroadcastRepair(EngineContext context, BroadcastWindow window, BroadcastTiming timing)
    {
        _context = context;
        _window = window;
        _timing = timing;
        _answers = new BroadcastAnswers(context, window);
        _requests = new BroadcastRequests(context, _wanted, timing);
    }

    public long NextDeadline => Math.Min(_nextRound, _wanted.NextDeadline);

    /// <summary>The number of broadcasts that this node knows it lacks.</summary>
    public int Wanted => _wanted.Count;

    private bool IsOn => _window.IsOn && !_stopped && !_context.Options.IsClient;

    /// <summary>Shortens the wait for the next digest, because after a new broadcast or a new member, a node may lack a broadcast.</summary>
    public void ScheduleRound()
    {
        if (IsOn)
        {
            _interval = _timing.ShortestInterval.Ticks;
            _nextRound = Math.Min(_nextRound, _context.Now.Ticks + Spread(_interval));
        }
    }

    /// <summary>Asks the host that let this node in for the broadcasts that it keeps.</summary>
    public void OnJoined(in NodeEndpoint host)
    {
        if (IsOn)
        {
            _newcomerRounds = NewcomerRounds;
            ScheduleRound();
            var writer = _context.Packets.BeginFrame();
            WriteDigest(ref writer, asks: true, comparison: 0);
            _context.Packets.Stream(ref writer, host);
        }
    }

    /// <summary>Handles a stream that could not be opened or that broke.</summary>
    public void OnLost(in NodeEndpoint endpoint) => _wanted.OnLost(endpoint, _context.Now.Ticks);

    /// <summary>Handles the arrival of a broadcast. Returns its request, or null when there was none.</summary>
    public WantedBroadcast? OnArrived(NodeInstance origin, ulong sequence) => _wanted.Remove(origin, sequence, _context.Now.Ticks);

    public void Stop()
    {
        _stopped = true;
        _nextRound = long.MaxValue;
        _wanted.Clear();
    }

    public void OnTick()
    {
        var now = _context.Now.Ticks;
        if (now >= _wanted.NextDeadline)
        {
            _requests.Ask();
        }

        if (now >= _nextRound)
        {
            SendDigests();
        }
    }

    /// <summary>Handles a digest: requests what this node lacks and, if the digest asks for it, answers with what the sender lacks.</summary>
    public void OnDigest(ReadOnlySpan<byte> body, in PacketSource source, Member? sender)
    {
        if (!IsOn || sender is null)
        {
            return;
        }

        _window.Expire(_context.Now.Ticks);
        _comparison++;
        var asks = false;
        var reader = new WireReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case AsksField:
                    reader.Read(ref asks);
                    break;
                case RangeField when reader.Type == WireType.Bytes && BroadcastRange.TryRead(reader.Bytes, out var range):
                    AddMissing(range, sender, isFresh: false);
                    if (_window.TryFind(range.Origin, out var origin))
                    {
                        origin.Compared = (_comparison, origin.IsMoreThan(range));
                    }

                    break;
            }
        }

        if (asks && !reader.Malformed && IsAnyMissing())
        {
            Answer(source, sender);
        }
    }

    /// <summary>Handles a rumour that offers a broadcast which is too large for rumours.</summary>
    public void OnOffer(ReadOnlySpan<byte> body, Member? sender)
    {
        if (IsOn && sender is not null && BroadcastRange.TryRead(body, out var range))
        {
            AddMissing(range, sender, isFresh: true);
        }
    }

    public void OnWant(ReadOnlySpan<byte> body, in PacketSource source, Member? sender)
    {
        if (IsOn && sender is not null)
        {
            _window.Expire(_context.Now.Ticks);
            _answers.OnWant(body, source, sender);
        }
    }

    private void AddMissing(in BroadcastRange range, Member holder, bool isFresh)
    {
        if (!Broadcasts.IsGenerationKnown(_context, range.Origin))
        {
            return; // the next digest lists it again, when the origin is known
        }

        for (var i = 0; i < range.Width; i++)
        {
            if (BroadcastRange.Has(range.Held, i) && _window.IsMissing(range.Origin, range.First + (ulong)i))
            {
                _wanted.Add(range.Origin, range.First + (ulong)i, holder.Id, BroadcastRange.Has(range.Large, i), isFresh, _context.Now.Ticks);
            }
        }
    }

    private void SendDigests()
    {
        var now = _context.Now.Ticks;
        _window.Expire(now);
        if (_window.Count == 0 && _newcomerRounds == 0)
        {
            _nextRound = long.MaxValue;
            return;
        }

        _newcomerRounds = Math.Max(0, _newcomerRounds - 1);
        _nextRound = now + Spread(_interval);
        _interval = Math.Min(_interval * 2, _timing.LongestInterval.Ticks);
        var (before, after) = Ring.Neighbours(_context.Table);
        _neighbourAfter = !_neighbourAfter;
        var neighbour = _neighbourAfter ? after : before;
        SendDigest(neighbour, mayDial: true);
        var other = _context.PickPresent(_isPeer);
        SendDigest(other == neighbour ? null : other, mayDial: false);
    }

    /// <summary>
    /// Sends a digest, as a datagram if all of it fits. Otherwise a neighbour receives it over a stream, and any other member receives only the part
    /// that fits. With streams to random members, this node would soon have a connection to every member.
    /// </summary>
    private void SendDigest(Member? member, bool mayDial)
    {
        if (member is null)
        {
            return;
        }

        var writer = _context.Packets.BeginDatagram();
        if (WriteDigest(ref writer, asks: true, comparison: 0) || !mayDial)
        {
            _context.Packets.ToMember(ref writer, member);
            return;
        }

        var frame = _context.Packets.BeginFrame();
        WriteDigest(ref frame, asks: true, comparison: 0);
        _context.Packets.Stream(ref frame, member);
    }

    private bool IsAnyMissing()
    {
        foreach (var origin in _window.Holding)
        {
            if (IsMissingAt(origin, _comparison))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Whether the sender of a received digest lacks a broadcast of an origin. Its digest leaves out the origins of which it keeps nothing.
    /// </summary>
    private static bool IsMissingAt(BroadcastOrigin origin, long comparison) => origin.Compared.Number != comparison || origin.Compared.Lacks;

    private void Answer(in PacketSource source, Member sender)
    {
        if (!_answers.TryAfford(_context.Options.MaxDatagramSize))
        {
            return;
        }

        var writer = source.IsStream ? _context.Packets.BeginFrame() : _context.Packets.BeginDatagram();
        if (WriteDigest(ref writer, asks: false, _comparison) || source.IsStream)
        {
            _context.Packets.Reply(ref writer, source, sender);
            return;
        }

        var frame = _context.Packets.BeginFrame();
        WriteDigest(ref frame, asks: false, _comparison);
        _context.Packets.Stream(ref frame, sender);
    }

    /// <summary>
    /// Writes a digest of the kept broadcasts. If not all of them fit, the next digest begins with the rest. Only a complete digest asks
    /// for an answer, because an incomplete one does not show what this node lacks.
    /// </summary>
    /// <param name="writer">The packet to write to.</param>
    /// <param name="asks">Whether the receiver is to answer with what this node lacks.</param>
    /// <param name="comparison">The number of the received digest to answer, whose sender needs only what it lacks. 0 writes all kept broadcasts.</param>
    /// <returns>True when all kept broadcasts fit.</returns>
    private bool WriteDigest(ref WireWriter writer, bool asks, long comparison)
    {
        Span<byte> held = stackalloc byte[BroadcastRange.MaxBitmap];
        Span<byte> large = stackalloc byte[BroadcastRange.MaxBitmap];
        var origins = _window.Holding;
        var mark = writer.Begin((int)MessageKind.BroadcastDigest);
        for (var i = 0; i < origins.Count; i++)
        {
            var origin = origins[(_firstReceiver + i) % origins.Count];
            if (comparison != 0 && !IsMissingAt(origin, comparison))
            {
                continue;
            }

            var before = writer.Position;
            BroadcastRange.Write(ref writer, RangeField, origin.ToRange(held, large));
            if (writer.Overflowed || writer.Remaining < DigestEnd)
            {
                writer.Rollback(before);
                writer.End(mark);
                _firstReceiver = (_firstReceiver + i) % origins.Count;
                return false;
            }
        }

        writer.Flag(AsksField, asks);
        writer.End(mark);
        return true;
    }

    /// <summary>
    /// Returns a random time from 0.5 to 1.5 periods, so that nodes that received the same broadcast do not send their digests together.
    /// </summary>
    private long Spread(long period) => (period / 2) + _context.Random.NextTicks(period);
}
