using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>The result of sending a broadcast.</summary>
internal enum BroadcastOutcome
{
    Accepted,

    /// <summary>
    /// The broadcast is too large for a rumour, and members cannot fetch it (repair is off, or it exceeds a frame). Send it to each member instead.
    /// </summary>
    TooLarge,

    /// <summary>Too many broadcasts are spreading. Try again later.</summary>
    Busy,
}

/// <summary>
/// Sends and receives users' broadcasts. Each node delivers a broadcast once, and passes it on. The node that first sent a broadcast is its origin. Recent
/// broadcasts are kept in a window (<see cref="BroadcastWindow"/>), from which other members can fetch them.
/// </summary>
/// <remarks>
/// A broadcast that fits in a datagram travels as a rumour. For a larger broadcast, the rumour is only an offer. Each node fetches the broadcast from the
/// member that offered it, and then offers it to others. The paths that the offer takes therefore form the distribution tree.
/// </remarks>
internal sealed class Broadcasts(EngineContext context, BroadcastWindow window, BroadcastRepair repair, BroadcastTiming timing)
{
    /// <summary>The bytes reserved for the fields around a payload: origin, generation, sequence number, field keys and lengths.</summary>
    private const int Overhead = 64;

    /// <summary>The bytes reserved for the field key and the length that precede a broadcast in a datagram.</summary>
    private const int RumourFraming = 5;

    /// <summary>The bytes reserved for an encoded offer.</summary>
    private const int OfferSize = 48;

    private readonly Queue<(Instant SentAt, int Bytes)> _spreading = new();
    private int _spreadingBytes;
    private ulong _sequence;

    /// <summary>The largest payload in bytes that travels as a rumour.</summary>
    public int MaxPayload => context.Options.MaxDatagramSize - PacketHeader.Size - Overhead;

    /// <summary>
    /// Whether an origin is the current or an earlier generation of another known member. Earlier generations count because their broadcasts may still be
    /// spreading. All other origins are ignored, because an attacker could exhaust memory with fake ones.
    /// </summary>
    public static bool IsGenerationKnown(EngineContext context, NodeInstance origin) =>
        origin.Id != context.Self.Id && context.Table.TryFind(origin.Id, out var member) && member.Instance.Generation >= origin.Generation;

    public BroadcastOutcome TrySend(ReadOnlySpan<byte> payload)
    {
        var isLarge = payload.Length > MaxPayload;
        if (isLarge && (!window.IsEnabled || payload.Length > BroadcastLimits.MaxBody - Overhead))
        {
            return BroadcastOutcome.TooLarge;
        }

        if (!context.Rumours.HasRoomFor(isLarge ? OfferSize : payload.Length + Overhead) || !TryReserveWindowSpace(payload.Length))
        {
            return BroadcastOutcome.Busy;
        }

        _sequence++;
        var writer = new WireWriter(stackalloc byte[Overhead]);
        BroadcastBody.Write(ref writer, new BroadcastBody { Origin = context.Self.Instance, Sequence = _sequence });
        writer.Key(BroadcastBody.PayloadField, WireType.Bytes); // by hand, so that a large payload is copied only once
        writer.Varint((ulong)payload.Length);
        byte[] body = [.. writer.Written, .. payload];
        Store(context.Self.Instance, _sequence, body, age: TimeSpan.Zero);
        Spread(context.Self.Instance, _sequence, body);
        return BroadcastOutcome.Accepted;
    }

    /// <summary>Handles a broadcast that arrived as a rumour.</summary>
    public void OnBroadcast(ReadOnlySpan<byte> body) => Receive(body, age: TimeSpan.Zero, isRumour: true);

    /// <summary>Handles a broadcast that arrived in answer to a request from this node.</summary>
    public void OnCopy(ReadOnlySpan<byte> body)
    {
        if (BroadcastCopy.TryRead(body, out var copy) && window.IsEnabled)
        {
            var maxAge = (ulong)timing.Window.TotalMilliseconds;
            Receive(copy.Body, TimeSpan.FromMilliseconds((long)Math.Min(copy.Age, maxAge)), isRumour: false);
        }
    }

    private void Receive(ReadOnlySpan<byte> body, TimeSpan age, bool isRumour)
    {
        if (!BroadcastBody.TryRead(body, out var read) || body.Length > MaxBodySize)
        {
            return;
        }

        var instance = read.Origin;
        var sequence = read.Sequence;
        if (!IsGenerationKnown(context, instance) || !window.TryMark(instance, sequence))
        {
            return;
        }

        // The window, the rumour and the user's handler all share this one immutable copy.
        var kept = body.ToArray();
        var wanted = repair.OnArrived(instance, sequence);
        CountArrival(wanted, isRumour);
        Store(instance, sequence, kept, age);
        if (isRumour || wanted is { IsOffered: true })
        {
            Spread(instance, sequence, kept);
        }

        var userPayload = body.Overlaps(read.Payload, out var offset) ? kept.AsMemory(offset, read.Payload.Length) : default;
        context.Outbox.Events.Add(new EngineEvent(EngineEventKind.BroadcastReceived) { Subject = instance, Payload = userPayload });
    }

    /// <summary>Without a window, broadcasts arrive only as rumours. The sender's datagrams may be larger than this node's.</summary>
    private int MaxBodySize => window.IsEnabled ? BroadcastLimits.MaxBody : ushort.MaxValue;

    /// <summary>Whether a broadcast fits an empty datagram. A rumour that does not fit would stay queued forever, and block later ones.</summary>
    private bool FitsRumour(int bodyLength) => PacketHeader.Size + RumourFraming + bodyLength <= context.Options.MaxDatagramSize;

    private void CountArrival(MissingBroadcast? wanted, bool isRumour)
    {
        if (wanted is null || isRumour)
        {
            return;
        }

        if (wanted.IsOffered)
        {
            context.Options.BroadcastCounters.Fetched.Add();
        }
        else
        {
            context.Options.BroadcastCounters.Repaired.Add();
        }
    }

    private void Store(NodeInstance origin, ulong sequence, byte[] body, TimeSpan age)
    {
        if (window.IsEnabled)
        {
            var now = context.Now.Time;
            window.Keep(origin, sequence, body, now - age, body.Length > BroadcastAnswers.MaxInDatagram(context.Options), now);
            repair.ScheduleRound();
        }
    }

    /// <summary>
    /// Passes a broadcast on. Does nothing if the rumour queue is full, because making room could evict a broadcast that this node itself sent.
    /// </summary>
    private void Spread(NodeInstance origin, ulong sequence, byte[] body)
    {
        if (FitsRumour(body.Length))
        {
            if (context.Rumours.HasRoomFor(body.Length))
            {
                context.Rumours.SpreadBroadcast(origin.Id, sequence, body);
            }
        }
        else if (!window.IsEnabled)
        {
            SendToNeighbours(body);
        }
        else if (context.Rumours.HasRoomFor(OfferSize))
        {
            ReadOnlySpan<byte> one = [1];
            Span<byte> offer = stackalloc byte[OfferSize];
            var writer = new WireWriter(offer);
            BroadcastRange.Write(ref writer, new BroadcastRange { Origin = origin, First = sequence, Held = one, Large = one });
            context.Rumours.SpreadOffer(origin.Id, sequence, writer.Written.ToArray());
        }
    }

    /// <summary>
    /// Passes on a rumour from a node with larger datagrams, which members cannot fetch because there is no window. It goes around the ring on connections.
    /// </summary>
    private void SendToNeighbours(byte[] body)
    {
        var (before, after) = MemberRing.Neighbours(context.Table);
        foreach (var neighbour in (ReadOnlySpan<Member?>)[before, after == before ? null : after])
        {
            if (neighbour is not null)
            {
                var writer = context.Packets.BeginFrame(PacketHeader.Size + RumourFraming + body.Length);
                writer.Bytes((int)MessageKind.Broadcast, body);
                context.Packets.SendFrame(ref writer, neighbour);
            }
        }
    }

    /// <summary>
    /// Reserves room in the window for a new broadcast from this node. Returns false if it could evict a broadcast that is still spreading. Limits the number
    /// of this node's spreading broadcasts as well as their size, because a window keeps only a limited number per origin.
    /// </summary>
    private bool TryReserveWindowSpace(int bytes)
    {
        if (!window.IsEnabled)
        {
            return true;
        }

        var spreadingSince = context.Now.Time - timing.SpreadTime(context.Table.PresentCount);
        while (_spreading.TryPeek(out var first) && first.SentAt <= spreadingSince)
        {
            _spreading.Dequeue();
            _spreadingBytes -= first.Bytes;
        }

        if (window.WouldEvict(bytes, spreadingSince))
        {
            return false;
        }

        var ownShare = context.Options.MaxBroadcastBytes / BroadcastLimits.OwnShareDivisor;
        var exceedsOwnShare = _spreading.Count >= BroadcastLimits.PerOrigin || _spreadingBytes + bytes > ownShare;
        if (_spreading.Count > 0 && exceedsOwnShare)
        {
            return false;
        }

        _spreading.Enqueue((context.Now.Time, bytes));
        _spreadingBytes += bytes;
        return true;
    }
}

/// <summary>The body of a <see cref="MessageKind.Broadcast"/> message.</summary>
[WireMessage(IsDescribed = true)]
internal readonly ref partial struct BroadcastBody
{
    public const int PayloadField = 4;

    [Field(1, Generation = 2)]
    public NodeInstance Origin { get; init; }

    [Field(3, IsRequired = true)]
    public ulong Sequence { get; init; }

    [Field(PayloadField, When = nameof(HasPayload))]
    public ReadOnlySpan<byte> Payload { get; init; }

    private bool HasPayload => !Payload.IsEmpty;
}
