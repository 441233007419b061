using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Gossip.Wire;

/// <summary>The kind of content in a packet. It lets a receiver route the packet without reading the body.</summary>
internal enum PacketKind : byte
{
    /// <summary>Membership, dissemination and connection set-up. The node's event loop (the pump) handles these packets.</summary>
    Control = 0,

    /// <summary>User messages and their replies. They do not pass through the pump.</summary>
    Data = 1,

    /// <summary>
    /// The answer to a frame that could not be decrypted, because the two nodes have different keys. A refusal is plaintext, so anyone can forge it. It may
    /// be used to explain a failure, but must have no other effect.
    /// </summary>
    Refusal = 2,

    /// <summary>Messages between proposers, acceptors and their clients. They are sent only over connections, never as datagrams.</summary>
    Paxos = 3,

    /// <summary>Frames of byte streams. They do not pass through the pump.</summary>
    Stream = 4,

    /// <summary>
    /// A <see cref="Control"/> packet on a bypass: a second connection on which probes overtake large frames. It is sealed as a datagram, so that the
    /// frames that it overtakes stay within their replay window.
    /// </summary>
    Bypass = 5,

    /// <summary>A packet between two silos, on a connection that carries no other kind. It is sealed like <see cref="Bypass"/>.</summary>
    Liveness = 6,

    /// <summary>The copy of a small <see cref="Paxos"/> packet on a bypass. It is sealed like <see cref="Bypass"/>.</summary>
    PaxosBypass = 7,
}

/// <summary>
/// The fixed-size header of every packet, in both datagrams and frames. The body that follows is one protobuf message, whose field numbers are
/// <see cref="MessageKind"/> values.
/// </summary>
/// <param name="Version">The wire version of the packet.</param>
/// <param name="Kind">The kind of content in the packet.</param>
/// <param name="KeyId">The id of the key that encrypted the packet, or 0 for plaintext.</param>
/// <param name="ClusterHash">The hash that identifies the packet's cluster (see <see cref="HashCluster"/>). Packets of other clusters are dropped.</param>
/// <param name="Sender">The node that wrote the packet, with its generation, which changes each time the node starts.</param>
internal readonly record struct PacketHeader(byte Version, PacketKind Kind, byte KeyId, ulong ClusterHash, NodeInstance Sender)
{
    public const int Size = 36;
    public const byte Magic = 0x67; // 'g'
    public const byte CurrentVersion = 1;

    public const int VersionOffset = 1;
    private const int KindOffset = 2;
    private const int KeyIdOffset = 3;
    private const int ClusterOffset = 4;
    private const int SenderOffset = 12;
    private const int GenerationOffset = 28;

    /// <summary>Computes the first 64 bits of SHA-256 over the cluster name and the service id.</summary>
    public static ulong HashCluster(string clusterName, string serviceId)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes($"gossip-cluster\0{clusterName}\0{serviceId}"), hash);
        return BinaryPrimitives.ReadUInt64BigEndian(hash);
    }

    public void Write(Span<byte> destination)
    {
        destination[0] = Magic;
        destination[VersionOffset] = Version;
        destination[KindOffset] = (byte)Kind;
        destination[KeyIdOffset] = KeyId;
        BinaryPrimitives.WriteUInt64BigEndian(destination[ClusterOffset..], ClusterHash);
        Sender.Id.Write(destination[SenderOffset..]);
        BinaryPrimitives.WriteUInt64BigEndian(destination[GenerationOffset..], Sender.Generation);
    }

    public static bool HasKind(ReadOnlySpan<byte> packet, PacketKind kind) => packet.Length >= Size && packet[KindOffset] == (byte)kind;

    /// <summary>Whether a packet travels on a connection apart, and so can overtake frames that were sealed before it.</summary>
    public static bool Overtakes(ReadOnlySpan<byte> packet) =>
        packet.Length >= Size && (PacketKind)packet[KindOffset] is PacketKind.Bypass or PacketKind.Liveness or PacketKind.PaxosBypass;

    public static void WriteKind(Span<byte> packet, PacketKind kind) => packet[KindOffset] = (byte)kind;

    public static void WriteKeyId(Span<byte> packet, byte keyId) => packet[KeyIdOffset] = keyId;

    public static byte ReadKeyId(ReadOnlySpan<byte> packet) => packet[KeyIdOffset];

    /// <summary>Reads the sender. The packet must have a valid header.</summary>
    public static NodeInstance ReadSender(ReadOnlySpan<byte> packet) =>
        new(NodeId.Read(packet[SenderOffset..]), BinaryPrimitives.ReadUInt64BigEndian(packet[GenerationOffset..]));

    public static bool TryRead(ReadOnlySpan<byte> packet, out PacketHeader header)
    {
        if (packet.Length < Size || packet[0] != Magic)
        {
            header = default;
            return false;
        }

        header = new PacketHeader(
            packet[VersionOffset],
            (PacketKind)packet[KindOffset],
            packet[KeyIdOffset],
            BinaryPrimitives.ReadUInt64BigEndian(packet[ClusterOffset..]),
            ReadSender(packet));
        return !header.Sender.Id.IsNone;
    }
}
