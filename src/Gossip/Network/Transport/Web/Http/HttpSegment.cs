using System.Buffers.Binary;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>The kind of a request in an HTTP session. Its answer has the same kind.</summary>
internal enum HttpSegmentKind : byte
{
    /// <summary>Opens a session. The answer contains the session id.</summary>
    Open = 1,

    /// <summary>Sends bytes from the client, starting at an offset. The offset in the answer acknowledges them.</summary>
    Push = 2,

    /// <summary>
    /// Acknowledges the server's bytes up to an offset, and asks for more. The server holds the request until it has bytes to send (long polling).
    /// </summary>
    Poll = 3,

    /// <summary>A keep-alive that the client sends while it is not polling.</summary>
    KeepAlive = 4,

    /// <summary>Ends the session. The end is clean if both directions have ended and the offset acknowledges everything that the server sent.</summary>
    Close = 5,
}

/// <summary>The body of each request and answer of an HTTP session: a fixed-size header, followed by the payload.</summary>
/// <param name="Kind">The kind of the request.</param>
/// <param name="Session">The session id, which only the client and the server know. It is 0 in a request to open a session.</param>
/// <param name="Offset">
/// In a segment that carries data, the offset of the first payload byte. In an acknowledgement, the first offset that has not arrived yet. See
/// <see cref="SendSequence"/>.
/// </param>
/// <param name="IsLast">Whether the sender will send no more bytes after this payload.</param>
/// <param name="Payload">The next bytes of the byte stream that the session carries.</param>
internal readonly record struct HttpSegment(HttpSegmentKind Kind, Bits128 Session, long Offset = 0, bool IsLast = false, ReadOnlyMemory<byte> Payload = default)
{
    public const int HeaderSize = 32;

    /// <summary>
    /// The largest payload in bytes. It is below the default body limit of proxies (nginx: 1 MiB), and small enough to send quickly on a slow
    /// network.
    /// </summary>
    public const int MaxPayload = 128 * 1024;

    public const string MediaType = "application/octet-stream";

    private const byte Version = 1;
    private const int KindAt = 1;
    private const int IsLastAt = 2;
    private const int LengthAt = 4;
    private const int OffsetAt = 8;
    private const int SessionAt = 16;

    /// <summary>The largest valid offset. No link carries that many bytes, and sums with it do not overflow.</summary>
    private const long MaxOffset = long.MaxValue / 2;

    public byte[] ToArray()
    {
        var bytes = new byte[HeaderSize + Payload.Length];
        bytes[0] = Version;
        bytes[KindAt] = (byte)Kind;
        bytes[IsLastAt] = IsLast ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(LengthAt), Payload.Length);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(OffsetAt), Offset);
        Session.Write(bytes.AsSpan(SessionAt));
        Payload.Span.CopyTo(bytes.AsSpan(HeaderSize));
        return bytes;
    }

    /// <summary>Reads the header, which includes the length of the payload.</summary>
    public static bool TryReadHeader(ReadOnlySpan<byte> bytes, out HttpSegment header, out int length)
    {
        header = default;
        length = 0;
        if (bytes.Length < HeaderSize || bytes[0] != Version || bytes[KindAt] is < (byte)HttpSegmentKind.Open or > (byte)HttpSegmentKind.Close
            || bytes[IsLastAt] > 1)
        {
            return false;
        }

        length = BinaryPrimitives.ReadInt32BigEndian(bytes[LengthAt..]);
        var offset = BinaryPrimitives.ReadInt64BigEndian(bytes[OffsetAt..]);
        header = new HttpSegment((HttpSegmentKind)bytes[KindAt], Bits128.Read(bytes[SessionAt..]), offset, bytes[IsLastAt] == 1);
        return length is >= 0 and <= MaxPayload && offset is >= 0 and <= MaxOffset;
    }

    /// <summary>Reads a whole segment. Its payload is a slice of <paramref name="bytes"/>, not a copy.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, out HttpSegment segment)
    {
        if (!TryReadHeader(bytes.Span, out segment, out var length) || bytes.Length != HeaderSize + length)
        {
            return false;
        }

        segment = segment with { Payload = bytes[HeaderSize..] };
        return true;
    }
}
