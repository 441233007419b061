using Gossip.Wire;

namespace Gossip.Transport;

/// <summary>The first bytes of TLS (RFC 8446 §5.1). By them a node with TLS and a node without it recognise each other.</summary>
internal static class TlsRecord
{
    /// <summary>The size of type, version and length.</summary>
    public const int HeaderSize = 5;

    private const byte Alert = 21;
    private const byte Handshake = 22;
    private const byte MajorVersion = 3;

    /// <summary>The answer of a node with TLS to a peer without it: the fatal alert <c>unexpected_message</c>.</summary>
    public static ReadOnlyMemory<byte> Refusal { get; } = new byte[] { Alert, MajorVersion, 3, 0, 2, 2, 10 };

    /// <summary>The answer of a node without TLS to a peer with it. It is text, for people who test the port with a tool.</summary>
    public static ReadOnlyMemory<byte> NoTls { get; } = "This gossip node speaks no TLS.\n"u8.ToArray();

    /// <summary>Whether the bytes can be the start of a record, but are too few to decide.</summary>
    public static bool MayBegin(ReadOnlySpan<byte> bytes) => bytes.Length < HeaderSize && bytes is [Alert or Handshake, ..];

    /// <summary>Whether the record starts a handshake. Any other record is an answer.</summary>
    public static bool IsHello(ReadOnlySpan<byte> record) => record is [Handshake, ..];

    public static bool Begins(ReadOnlySpan<byte> bytes) => bytes is [Alert or Handshake, MajorVersion, _, _, _, ..];

    /// <summary>
    /// Whether a record begins where a frame is expected. The length of a frame can look like the start of a record, so the packet's magic byte after the
    /// length tells them apart.
    /// </summary>
    public static bool BeginsInPlaceOfFrame(ReadOnlySpan<byte> bytes) => Begins(bytes) && bytes[3..] is not [0, PacketHeader.Magic, ..];
}
