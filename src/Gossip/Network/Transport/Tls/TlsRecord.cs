using Gossip.Wire;

namespace Gossip.Transport;

/// <summary>Recognises the header of a TLS record (RFC 8446 §5.1), so that two nodes can detect that only one of them uses TLS.</summary>
internal static class TlsRecord
{
    /// <summary>The size of a record header: content type, version and length.</summary>
    public const int HeaderSize = 5;

    private const byte Alert = 21;
    private const byte Handshake = 22;
    private const byte MajorVersion = 3;

    /// <summary>The reply of a node with TLS to a peer without TLS: the fatal alert <c>unexpected_message</c>.</summary>
    public static ReadOnlyMemory<byte> UnexpectedMessageAlert { get; } = new byte[] { Alert, MajorVersion, 3, 0, 2, 2, 10 };

    /// <summary>The reply of a node without TLS to a peer that starts a handshake. It is plain text, for people who test the port with a tool.</summary>
    public static ReadOnlyMemory<byte> NoTlsReply { get; } = "This gossip node speaks no TLS.\n"u8.ToArray();

    /// <summary>Whether the bytes can be the start of a record, but are too few to decide.</summary>
    public static bool IsPartialHeader(ReadOnlySpan<byte> bytes) => bytes.Length < HeaderSize && bytes is [Alert or Handshake, ..];

    /// <summary>Whether the record starts a handshake. Any other record is the peer's response to bytes from this node, and needs no reply.</summary>
    public static bool IsHandshake(ReadOnlySpan<byte> record) => record is [Handshake, ..];

    public static bool StartsWithHeader(ReadOnlySpan<byte> bytes) => bytes is [Alert or Handshake, MajorVersion, _, _, _, ..];

    /// <summary>
    /// Whether the bytes are a TLS record rather than the expected gossip frame. A frame's length prefix can look like the start of a record. The two are told
    /// apart by the packet's magic byte, which follows the prefix.
    /// </summary>
    public static bool IsRecordInsteadOfFrame(ReadOnlySpan<byte> bytes) => StartsWithHeader(bytes) && bytes[3..] is not [0, PacketHeader.Magic, ..];
}
