using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// Answers other members' requests for broadcasts that they missed. The answer is sent the way the request arrived: as datagrams, or on the request's
/// connection. The exception is a broadcast too large for a datagram, which always gets its own frame on a connection.
/// </summary>
/// <remarks>An answer stops when it reaches one of the <see cref="BroadcastLimits"/>. The requester then asks again for the remaining broadcasts.</remarks>
internal sealed class BroadcastAnswers(EngineContext context, BroadcastWindow window)
{
    /// <summary>The field with the time since the broadcast was sent, in milliseconds.</summary>
    public const int AgeField = 1;

    /// <summary>The field with the encoded <see cref="MessageKind.Broadcast"/> message.</summary>
    public const int BodyField = 2;

    /// <summary>The bytes reserved for the age, field keys and lengths around a broadcast in an answer.</summary>
    private const int FramingOverhead = 32;

    private readonly RateLimiter _budget = new(BroadcastLimits.AnswerBurst, BroadcastLimits.AnswerBytesPerSecond, TimeSpan.FromSeconds(1), isGradual: true);
    private int _bytes;
    private int _datagrams;

    /// <summary>Gets the size in bytes of the largest encoded broadcast that a datagram can carry as an answer.</summary>
    public static int MaxInDatagram(EngineOptions options) => options.MaxDatagramSize - PacketHeader.Size - FramingOverhead;

    /// <summary>Charges an answer to the rate limit. Returns false if the answer would exceed it.</summary>
    public bool TryConsumeBudget(int bytes) => _budget.TryTake(bytes, context.Now.Time);

    public void OnWant(ReadOnlySpan<byte> body, in PacketSource source, Member sender)
    {
        _bytes = 0;
        _datagrams = 0;
        var writer = Begin(source.IsStream);
        var reader = new WireReader(body);
        while (reader.Next())
        {
            var isRange = reader.Field == BroadcastRequests.RangeField && reader.Type == WireType.Bytes;
            if (!isRange || !BroadcastRange.TryRead(reader.Bytes, out var range) || !window.TryFind(range.Origin, out var origin))
            {
                continue;
            }

            for (var i = 0; i < range.BitCount; i++)
            {
                if (BroadcastRange.IsSet(range.Held, i) && origin.Find(range.First + (ulong)i) is { } kept && !TryAnswer(ref writer, kept, source, sender))
                {
                    Flush(ref writer, source, sender);
                    return;
                }
            }
        }

        Flush(ref writer, source, sender);
    }

    /// <summary>Adds a broadcast to the answer. Returns false when the answer is at its limit.</summary>
    private bool TryAnswer(ref WireWriter writer, RetainedBroadcast kept, in PacketSource source, Member sender)
    {
        var size = kept.Body.Length;
        if ((_bytes > 0 && _bytes + size > BroadcastLimits.MaxAnswerBytes) || !TryConsumeBudget(size))
        {
            return false;
        }

        _bytes += size;
        if (size > MaxInDatagram(context.Options))
        {
            Flush(ref writer, source, sender);
            SendInOwnFrame(kept, source, sender);
            context.Options.BroadcastCounters.Served.Add();
            writer = Begin(source.IsStream);
            return true;
        }

        var before = writer.Position;
        Write(ref writer, kept);
        if (writer.Overflowed)
        {
            writer.Rollback(before);
            Flush(ref writer, source, sender);
            writer = Begin(source.IsStream);
            if (_datagrams >= BroadcastLimits.MaxAnswerDatagrams)
            {
                return false;
            }

            Write(ref writer, kept);
        }

        context.Options.BroadcastCounters.Served.Add();
        return true;
    }

    private WireWriter Begin(bool isStream) => isStream ? context.Packets.BeginFrame() : context.Packets.BeginDatagram();

    private void Flush(ref WireWriter writer, in PacketSource source, Member sender)
    {
        if (writer.Position > PacketHeader.Size)
        {
            if (!source.IsStream)
            {
                _datagrams++;
            }

            context.Packets.Reply(ref writer, source, sender);
        }
    }

    private void SendInOwnFrame(RetainedBroadcast kept, in PacketSource source, Member sender)
    {
        var writer = context.Packets.BeginFrame(PacketHeader.Size + FramingOverhead + kept.Body.Length);
        Write(ref writer, kept);
        if (source.IsStream)
        {
            context.Packets.Reply(ref writer, source, sender);
        }
        else
        {
            context.Packets.SendFrame(ref writer, sender);
        }
    }

    private void Write(ref WireWriter writer, RetainedBroadcast kept)
    {
        // Compute the length up front. Filling it in afterwards would mean shifting a large body to make room for the length prefix.
        Span<byte> prefixBuffer = stackalloc byte[FramingOverhead];
        var prefix = new WireWriter(prefixBuffer);
        prefix.Number(AgeField, (ulong)Math.Max(0, (context.Now.Time - kept.SentAt).Ticks / TimeSpan.TicksPerMillisecond));
        prefix.Key(BodyField, WireType.Bytes);
        prefix.Varint((ulong)kept.Body.Length);
        writer.Key((int)MessageKind.BroadcastCopy, WireType.Bytes);
        writer.Varint((ulong)(prefix.Position + kept.Body.Length));
        writer.Raw(prefix.Written);
        writer.Raw(kept.Body);
    }
}

/// <summary>A broadcast in an answer.</summary>
[WireMessage(IsDescribed = true)]
internal readonly ref partial struct BroadcastCopy
{
    [Field(BroadcastAnswers.AgeField)]
    public ulong Age { get; init; }

    [Field(BroadcastAnswers.BodyField)]
    public ReadOnlySpan<byte> Body { get; init; }
}
