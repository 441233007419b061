using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// A join request or its reply. Both have the same layout: a token that pairs them, the sender's protocol and application versions, and the sender's member
/// state. A reply also has a status.
/// </summary>
[WireMessage(IsDescribed = true, Order = [1, 2, 3, 6, 7])]
internal readonly ref partial struct JoinMessage
{
    public const int MaxApplicationVersionBytes = 256;

    /// <summary>
    /// The maximum size of a packet with a join message, in bytes. It allows for the names, the longest application version and the longest web address.
    /// The configured datagram size is not used as the limit, because it may be too small for such a packet.
    /// </summary>
    public const int MaxPacketSize = 1096;

    [Field(1, IsSigned = true)]
    public long Token { get; private init; }

    [Field(4, MaxBytes = MaxApplicationVersionBytes, AllowsInvalidText = true)]
    public string ApplicationVersion { get; private init; }

    [Field(6)]
    public JoinStatus Status { get; private init; }

    /// <summary>If the status is <see cref="JoinStatus.StaleGeneration"/>, the later generation of the joining node that the cluster knows.</summary>
    [Field(7)]
    public ulong Generation { get; private init; }

    /// <inheritdoc cref="ClaimStatement.ReplicaId"/>
    [Field(40, IsOptional = true)]
    public Guid ReplicaId { get; private init; }

    /// <inheritdoc cref="ClaimStatement.Precedence"/>
    [Field(41)]
    public ulong Precedence { get; private init; }

    /// <inheritdoc cref="ClaimStatement.Openings"/>
    [Field(42)]
    public ulong Openings { get; private init; }

    /// <inheritdoc cref="ClaimStatement.Token"/>
    [Field(43, IsOptional = true)]
    public Guid OpenToken { get; private init; }

    /// <inheritdoc cref="ClaimStatement.OffersToken"/>
    [Field(44)]
    public bool OffersOpenToken { get; private init; }

    /// <inheritdoc cref="ClaimStatement.NewOpening"/>
    [Field(45)]
    public ulong NewOpening { get; private init; }

    /// <summary>The protocol versions that the sender reads. They need no validation: at worst they form an empty range, and the join is refused.</summary>
    public ProtocolVersions Versions => new((byte)Math.Min(MinVersion, byte.MaxValue), (byte)Math.Min(MaxVersion, byte.MaxValue));

    /// <summary>The names of the sender's cluster, or null if it has not sent them.</summary>
    public ClusterNames? Names => ClusterNames.Read(EncodedNames);

    [Field(2)]
    private ulong MinVersion { get; init; }

    [Field(3)]
    private ulong MaxVersion { get; init; }

    [Field(5, IsOptional = true)]
    private ReadOnlySpan<byte> EncodedStatement { get; init; }

    [Field(8, IsOptional = true)]
    private ReadOnlySpan<byte> EncodedNames { get; init; }

    public static void Write(
        ref WireWriter writer,
        MessageKind kind,
        ulong token,
        JoinStatus status,
        ulong generation,
        ProtocolVersions versions,
        string applicationVersion,
        in MemberStatement? self,
        ClusterNames? names = null,
        ClaimStatement claim = default)
    {
        var message = new JoinMessage
        {
            Token = (long)token,
            MinVersion = versions.Min,
            MaxVersion = versions.Max,
            Status = status,
            Generation = generation,
            ApplicationVersion = applicationVersion,
            EncodedStatement = self is { } statement ? WireEncoding.Encode(statement, MemberStatement.Write) : null,
            EncodedNames = names?.Encode(),
            ReplicaId = claim.ReplicaId,
            Precedence = claim.Precedence,
            Openings = claim.Openings,
            OpenToken = claim.Token,
            OffersOpenToken = claim.OffersToken,
            NewOpening = claim.NewOpening,
        };
        Write(ref writer, (int)kind, message);
    }

    /// <summary>Describes the sender as another process with this node's id.</summary>
    public DuplicateNode ToDuplicate(in NodeEndpoint endpoint) =>
        new(endpoint, ReplicaId, Precedence, Openings, OpenToken) { HasDecided = Status == JoinStatus.DuplicateId };

    /// <summary>Reads the sender's statement about its own state. Returns false if the statement is missing, malformed or about another node.</summary>
    public bool TryReadStatement(NodeInstance sender, out MemberStatement statement) =>
        MemberStatement.TryRead(EncodedStatement, out statement) && statement.Subject == sender;

    /// <summary>If the status is <see cref="JoinStatus.DuplicateId"/>, gets the address of the process that has the id. Older hosts do not name it.</summary>
    public NodeEndpoint? FindHolderOf(NodeId id) =>
        MemberStatement.TryRead(EncodedStatement, out var statement) && statement.Subject.Id == id ? statement.Endpoint : null;
}
