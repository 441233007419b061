using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// A message or request that is about to be written into a frame or a datagram. Usually it is encoded directly into that buffer. A message that has headers
/// or several targets is encoded in advance.
/// </summary>
internal readonly struct LaneMessage
{
    private const int MaxFraming = 16;

    private readonly MessageMode _mode;
    private readonly int _type;
    private readonly MessagePayload _payload;
    private readonly TimeSpan _timeout;
    private readonly int _hops;

    public LaneMessage(MessageMode mode, int type, in MessagePayload payload, TimeSpan timeout, int hops = 0)
    {
        _mode = mode;
        _type = type;
        _payload = payload;
        _timeout = timeout;
        _hops = hops;
    }

    public LaneMessage(ReadOnlyMemory<byte> encoded) => Encoded = encoded;

    /// <summary>The encoded message, if it was encoded in advance. Otherwise empty.</summary>
    public ReadOnlyMemory<byte> Encoded { get; }

    /// <summary>An upper bound for the size of the message in a frame, in bytes.</summary>
    public int SizeBound => MaxFraming + (Encoded.IsEmpty ? Envelope.BodySizeBound(_payload, headers: null) : Encoded.Length);

    /// <summary>Returns the message in encoded form, which stays valid after the caller reuses the payload's memory.</summary>
    public LaneMessage ToEncoded(DateTimeOffset created) =>
        Encoded.IsEmpty ? new LaneMessage(Envelope.EncodeBody(_mode, _type, _payload, created, headers: null, _timeout, hops: _hops)) : this;

    /// <summary>Writes the message, and returns its size.</summary>
    /// <param name="destination">The free part of a frame.</param>
    /// <param name="created">The creation time in UTC ticks, or 0 to use the creation time of the frame.</param>
    /// <param name="isImpatient">See <see cref="Envelope.IsImpatient"/>.</param>
    public int Write(Span<byte> destination, ulong created, bool isImpatient = false)
    {
        var writer = new WireWriter(destination);
        writer.Key((int)MessageKind.Envelope, WireType.Bytes);
        var mark = isImpatient ? Envelope.ImpatientMark : [];
        if (Encoded.IsEmpty)
        {
            Envelope.WriteShort(ref writer, _mode, _type, _payload, created, _timeout, mark.Length, _hops);
        }
        else
        {
            writer.Varint((ulong)(Encoded.Length + mark.Length));
            writer.Raw(Encoded.Span);
        }

        if (isImpatient)
        {
            writer.Raw(mark);
        }

        return writer.Position;
    }
}
