using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>
/// A join request or its reply. Both have the same layout: a token that pairs them, the sender's protocol and application versions, and the sender's member
/// state. A reply also has a status.
/// </summary>
internal ref struct JoinMessage
{
    public const int MaxApplicationVersionBytes = 256;

    /// <summary>
    /// The maximum size of a packet with a join message, in bytes. It allows for the names, the longest application version and the longest web address.
    /// The configured datagram size is not used as the limit, because it may be too small for such a packet.
    /// </summary>
    public const int MaxPacketSize = 1024;

    private const int TokenField = 1;
    private const int MinVersionField = 2;
    private const int MaxVersionField = 3;
    private const int ApplicationVersionField = 4;
    private const int StatementField = 5;
    private const int StatusField = 6;
    private const int GenerationField = 7;
    private const int NamesField = 8;

    private ReadOnlySpan<byte> _statement;
    private ReadOnlySpan<byte> _names;
    private ulong _token;
    private ulong _minVersion;
    private ulong _maxVersion;
    private ulong _generation;
    private string _applicationVersion;
    private int _status;

    public readonly long Token => (long)_token;

    public readonly string ApplicationVersion => _applicationVersion;

    public readonly JoinStatus Status => (JoinStatus)_status;

    /// <summary>If the status is <see cref="JoinStatus.StaleGeneration"/>, the later generation of the joining node that the cluster knows.</summary>
    public readonly ulong Generation => _generation;

    /// <summary>
    /// The protocol versions that the sender and all its known members can read. The numbers need no validation: at worst they form an empty range, and the
    /// join is refused.
    /// </summary>
    public readonly ProtocolVersions Versions => new((byte)Math.Min(_minVersion, byte.MaxValue), (byte)Math.Min(_maxVersion, byte.MaxValue));

    /// <summary>The names of the sender's cluster, or null if it has not sent them.</summary>
    public readonly ClusterNames? Names => ClusterNames.Read(_names);

    public static void Write(
        ref WireWriter writer,
        MessageKind kind,
        ulong token,
        JoinStatus status,
        ulong generation,
        ProtocolVersions versions,
        string applicationVersion,
        in MemberStatement? self,
        ClusterNames? names = null)
    {
        var mark = writer.Begin((int)kind);
        writer.Number(TokenField, token);
        writer.Number(MinVersionField, versions.Min);
        writer.Number(MaxVersionField, versions.Max);
        writer.Number(StatusField, (int)status);
        writer.Number(GenerationField, generation);
        writer.Text(ApplicationVersionField, applicationVersion);
        if (self is { } statement)
        {
            var inner = writer.Begin(StatementField);
            statement.WriteFields(ref writer);
            writer.End(inner);
        }

        if (names is not null)
        {
            writer.Bytes(NamesField, names.Encode());
        }

        writer.End(mark);
    }

    public static bool TryRead(ReadOnlySpan<byte> body, out JoinMessage message)
    {
        message = new JoinMessage { _applicationVersion = "" };
        var reader = new WireReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case TokenField:
                    reader.Read(ref message._token);
                    break;
                case MinVersionField:
                    reader.Read(ref message._minVersion);
                    break;
                case MaxVersionField:
                    reader.Read(ref message._maxVersion);
                    break;
                case ApplicationVersionField:
                    reader.Read(ref message._applicationVersion, MaxApplicationVersionBytes);
                    break;
                case StatementField:
                    message._statement = reader.Bytes;
                    break;
                case NamesField:
                    message._names = reader.Bytes;
                    break;
                case StatusField:
                    reader.Read(ref message._status);
                    break;
                case GenerationField:
                    reader.Read(ref message._generation);
                    break;
            }
        }

        return !reader.Malformed;
    }

    /// <summary>Reads the sender's statement about its own state. Returns false if the statement is missing, malformed or about another node.</summary>
    public readonly bool TryReadStatement(NodeInstance sender, out MemberStatement statement) =>
        MemberStatement.TryRead(_statement, out statement) && statement.Subject == sender;
}
