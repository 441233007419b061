using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>Properties of a member that are part of every statement about it.</summary>
[Flags]
internal enum MemberTraits
{
    None = 0,

    /// <summary>The member receives no datagrams, so all packets to it are sent over connections.</summary>
    StreamOnly = 1,

    /// <summary>An operator asked the cluster to forget the member, so views leave it out.</summary>
    Forgotten = 2,

    /// <summary>The node is a client, not a member. It may send requests to members, but statements about it are never spread.</summary>
    Client = 4,

    /// <summary>The member is <see cref="StreamOnly"/> only while its datagrams get no answers. It still answers pings by datagram.</summary>
    UdpBlocked = 8,
}

/// <summary>
/// One node's report of a member's state, sent as a <see cref="MessageKind.Member"/> message. Of two statements about the same member, the one with the
/// higher (generation, incarnation, state) tuple wins. All nodes therefore converge on the same statement, regardless of the order of arrival.
/// </summary>
[WireMessage(IsDescribed = true)]
internal partial struct MemberStatement
{
    /// <summary>
    /// The highest generation that nodes accept. Without a limit, a forged statement about a node could use the largest possible number, and that node could
    /// never supersede the statement. Generations are timestamps in microseconds, which reach this limit in about 36 000 years.
    /// </summary>
    public const ulong MaxGeneration = 1UL << 60;

    /// <summary>
    /// The highest incarnation that nodes accept, for the same reason as <see cref="MaxGeneration"/>. Incarnations start at 0 in each generation.
    /// </summary>
    public const ulong MaxIncarnation = 1UL << 62;

    private const int IdField = 1;

    [Field(IdField, Generation = 2, IsRequired = true)]
    public NodeInstance Subject { get; set; }

    [Field(3)]
    public ulong Incarnation { get; set; }

    [Field(4)]
    public MemberState State { get; set; }

    [Field(5, When = nameof(NeedsEndpoint))]
    public NodeEndpoint Endpoint { get; set; }

    [Field(6)]
    public MemberTraits Traits { get; set; }

    /// <summary>The node that suspects the subject, or that declared it dead. None if the subject is neither suspected nor dead.</summary>
    [Field(7, IsOptional = true)]
    public NodeId Accuser { get; set; }

    /// <summary>The timestamp up to which the sender has the subject's metadata entries. A receiver that is behind requests them.</summary>
    [Field(8, IsFixed = true, IsOptional = true)]
    public ulong FactsVersion { get; set; }

    /// <summary>
    /// Whether the statement repeats existing knowledge, as in a view exchange, instead of reporting a change. If such a statement reports the death of a
    /// subject that the receiver considers alive, the receiver merely suspects the subject. See <see cref="MembershipRules"/>.
    /// </summary>
    [Field(9)]
    public bool History { get; set; }

    /// <summary>For a dead or left member, the seconds since it entered that state. This lets all nodes forget it at about the same time.</summary>
    [Field(10)]
    public ulong AgeSeconds { get; set; }

    [Field(13)]
    public NodeFeatures Features { get; set; }

    /// <summary>Whether the subject is a client. Only the client itself sends such a statement, when it asks to join.</summary>
    public readonly bool IsClient => (Traits & MemberTraits.Client) != MemberTraits.None;

    private readonly bool NeedsEndpoint => !IsClient; // a client has none

    public readonly void Write(ref WireWriter writer) => Write(ref writer, (int)MessageKind.Member, this);

    public readonly void WriteFields(ref WireWriter writer) => Write(ref writer, this);

    /// <summary>
    /// Reads only the subject's node id from a statement. Returns false unless the id is the first field, which is where every node writes it.
    /// </summary>
    public static bool TryPeekSubject(ReadOnlySpan<byte> body, out NodeId subject)
    {
        const int Start = 2; // the key and the length
        if (body.Length < Start + NodeId.Size || body[0] != ((IdField << WireWriter.WireTypeBits) | (int)WireType.Bytes) || body[1] != NodeId.Size)
        {
            subject = default;
            return false;
        }

        subject = NodeId.Read(body[Start..]);
        return true;
    }

    /// <summary>Refuses a received statement that has a value that no node may send.</summary>
    private readonly bool IsWellFormed() =>
        (!Endpoint.IsNone || IsClient)
        && State is >= MemberState.Alive and <= MemberState.Left
        && Incarnation <= MaxIncarnation
        && Subject.Generation <= MaxGeneration;
}
