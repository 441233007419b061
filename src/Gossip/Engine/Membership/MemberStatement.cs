using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Engine;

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
internal struct MemberStatement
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
    private const int GenerationField = 2;
    private const int IncarnationField = 3;
    private const int StateField = 4;
    private const int EndpointField = 5;
    private const int TraitsField = 6;
    private const int AccuserField = 7;
    private const int FactsVersionField = 8;
    private const int HistoryField = 9;
    private const int AgeField = 10;
    private const int MinVersionField = 11;
    private const int MaxVersionField = 12;
    private const int FeaturesField = 13;

    public NodeInstance Subject;
    public ulong Incarnation;
    public MemberState State;
    public NodeEndpoint Endpoint;
    public MemberTraits Traits;

    /// <summary>The node that suspects the subject, or that declared it dead. None if the subject is neither suspected nor dead.</summary>
    public NodeId Accuser;

    /// <summary>The timestamp up to which the sender has the subject's facts (tags and metadata). A receiver that is behind requests them.</summary>
    public ulong FactsVersion;

    /// <summary>
    /// Whether the statement repeats existing knowledge, as in a view exchange, instead of reporting a change. If such a statement reports the death of a
    /// subject that the receiver considers alive, the receiver merely suspects the subject. See <see cref="MembershipRules"/>.
    /// </summary>
    public bool History;

    /// <summary>For a dead or left member, the seconds since it entered that state. This lets all nodes forget it at about the same time.</summary>
    public ulong AgeSeconds;

    /// <summary>The protocol versions that the subject can read. If the statement omits them, the subject reads only version 1.</summary>
    public ProtocolVersions Versions
    {
        readonly get => _versions == default ? ProtocolVersions.First : _versions;
        set => _versions = value;
    }

    public NodeFeatures Features;

    private ProtocolVersions _versions;

    /// <summary>Whether the subject is a client. Only the client itself sends such a statement, when it asks to join.</summary>
    public readonly bool IsClient => (Traits & MemberTraits.Client) != MemberTraits.None;

    public readonly void Write(ref WireWriter writer)
    {
        var mark = writer.Begin((int)MessageKind.Member);
        WriteFields(ref writer);
        writer.End(mark);
    }

    public readonly void WriteFields(ref WireWriter writer)
    {
        writer.Id(IdField, Subject.Id);
        writer.Number(GenerationField, Subject.Generation);
        writer.Number(IncarnationField, Incarnation);
        writer.Number(StateField, (int)State);
        if (!IsClient)
        {
            writer.Endpoint(EndpointField, Endpoint); // a client has none
        }

        writer.Number(TraitsField, (int)Traits);
        if (!Accuser.IsNone)
        {
            writer.Id(AccuserField, Accuser);
        }

        if (FactsVersion != 0)
        {
            writer.Fixed64(FactsVersionField, FactsVersion);
        }

        writer.Flag(HistoryField, History);
        writer.Number(AgeField, AgeSeconds);
        if (Versions != ProtocolVersions.First)
        {
            writer.Number(MinVersionField, Versions.Min);
            writer.Number(MaxVersionField, Versions.Max);
        }

        writer.Number(FeaturesField, (ulong)Features);
    }

    /// <summary>
    /// Reads only the subject's node id from a statement. Returns false unless the id is the first field, which is where every node writes it.
    /// </summary>
    public static bool TryReadSubject(ReadOnlySpan<byte> body, out NodeId subject)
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

    /// <summary>Reads a statement. Returns false when it is malformed, or has a value that no node may send.</summary>
    public static bool TryRead(ReadOnlySpan<byte> body, out MemberStatement statement)
    {
        statement = default;
        NodeId id = default;
        ulong generation = 0;
        int state = 0, traits = 0;
        ulong minVersion = 1, maxVersion = 1, features = 0;
        var reader = new WireReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case IdField:
                    reader.Read(ref id);
                    break;
                case GenerationField:
                    reader.Read(ref generation);
                    break;
                case IncarnationField:
                    reader.Read(ref statement.Incarnation);
                    break;
                case StateField:
                    reader.Read(ref state);
                    break;
                case EndpointField:
                    reader.Read(ref statement.Endpoint);
                    break;
                case TraitsField:
                    reader.Read(ref traits);
                    break;
                case AccuserField:
                    reader.Read(ref statement.Accuser);
                    break;
                case FactsVersionField:
                    reader.Read(ref statement.FactsVersion);
                    break;
                case HistoryField:
                    reader.Read(ref statement.History);
                    break;
                case AgeField:
                    reader.Read(ref statement.AgeSeconds);
                    break;
                default:
                    ReadCapability(ref reader, ref minVersion, ref maxVersion, ref features);
                    break;
            }
        }

        statement.Subject = new NodeInstance(id, generation);
        statement.State = (MemberState)state;
        statement.Traits = (MemberTraits)traits;
        statement.Versions = new ProtocolVersions((byte)minVersion, (byte)maxVersion);
        statement.Features = (NodeFeatures)features;
        return !reader.Malformed
            && !id.IsNone
            && (!statement.Endpoint.IsNone || statement.IsClient)
            && statement.State is >= MemberState.Alive and <= MemberState.Left
            && statement.Incarnation <= MaxIncarnation
            && generation <= MaxGeneration
            && minVersion <= byte.MaxValue && maxVersion <= byte.MaxValue && statement.Versions.IsValid;
    }

    private static void ReadCapability(ref WireReader reader, ref ulong minVersion, ref ulong maxVersion, ref ulong features)
    {
        switch (reader.Field)
        {
            case MinVersionField:
                reader.Read(ref minVersion);
                break;
            case MaxVersionField:
                reader.Read(ref maxVersion);
                break;
            case FeaturesField:
                reader.Read(ref features);
                break;
        }
    }
}
