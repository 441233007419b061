using System.Security.Cryptography;
using System.Text;
using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Tables;

namespace Gossip.Tests.Wire;

/// <summary>A format with a generated reader and writer.</summary>
/// <param name="Encode">Encodes a random value.</param>
/// <param name="Reread">Decodes bytes and encodes the value again, followed by what the reader computes from them. Null if the reader refuses them.</param>
internal sealed record DeclaredFormat(Func<RandomValues, byte[]> Encode, Func<byte[], byte[]?> Reread)
{
    private static readonly ValueFormat Values = new(TableFormat.Instance);
    private static readonly PaxosFormat Messages = new(Values);

    /// <summary>The formats by their name in gossip.proto.</summary>
    public static Dictionary<string, DeclaredFormat> All { get; } = new()
    {
        ["AcceptorRequest"] = new(r => PaxosFormat.Encode(r.Request()), b => Messages.TryRead(b, out AcceptorRequest v) ? PaxosFormat.Encode(v) : null),
        ["AcceptorReply"] = new(r => PaxosFormat.Encode(r.Reply()), b => Messages.TryRead(b, out AcceptorReply v) ? PaxosFormat.Encode(v) : null),
        ["AcceptorRecord"] = new(r => RecordFormat.Encode(r.Record()), b => new RecordFormat(Values).TryRead(b, out var v) ? RecordFormat.Encode(v) : null),
        ["Proposal"] = new(r => ProposalFormat.Encode(r.Proposal()), b => ProposalFormat.TryRead(b, out Proposal v) ? ProposalFormat.Encode(v) : null),
        ["ProposalAnswer"] =
            new(r => ProposalFormat.Encode(r.Answer()), b => new ProposalFormat(Values).TryRead(b, out ProposalAnswer v) ? ProposalFormat.Encode(v) : null),
        ["TurnMessage"] = new(r => r.Turn().Encode(), b => TurnMessage.TryRead(b, out var v) ? v.Encode() : null),
        ["ReplicaIdentity"] = new(r => r.Identity().Encode(), b => ReplicaIdentity.TryRead(b, out var v) ? v.Encode() : null),
        ["PaxosAnnouncement"] = new(r => r.Announcement().Encode(), b => PaxosAnnouncement.Read(b)?.Encode()),
        ["Batch"] = new(r => r.Batch().Encoded.ToArray(), b => Batch.TryRead(b, out var v) ? With(v.Encoded, v.Inherited?.Bytes, v.Forgotten) : null),
        ["RegisterValue"] =
            new(r => r.Value().Encoded.ToArray(), b => RegisterValue.TryRead(b, Values.States, out var v) ? With(v.Encoded, v.Sessions.Bytes) : null),
        ["TableState"] =
            new(r => TableFormat.Encode(r.Table()), b => TableFormat.Instance.TryRead(b, out var v) ? With(v.Save(), ((TableState)v).SizeInBytes) : null),
        ["EncodedTableChange"] = new(r => TableFormat.Encode(r.TableChange()), b => TableFormat.TryReadChange(b, out var v) ? TableFormat.Encode(v) : null),
        ["TableResult"] = new(r => TableFormat.Encode(r.TableResult()), b => TableFormat.TryReadResult(b, out var v) ? TableFormat.Encode(v) : null),
        ["CoordinationChange"] = new(r => OperationFormat.Encode(r.Operation()), b => OperationFormat.TryRead(b, out var v)
            ? With(OperationFormat.Encode(v), OperationFormat.IsInternal(b), OperationFormat.ReadHeader(b, out _))
            : null),
        ["CoordinationResult"] =
            new(r => OperationFormat.Encode(r.Result()), b => OperationFormat.TryReadResult(b, out var v) ? OperationFormat.Encode(v) : null),
        ["CoordinationEvent"] = new(r => r.Event().Encode(), b => CoordinationEvent.TryRead(b, out var v) ? v.Encode() : null),
        ["CoordinationSnapshot"] = new(
            r => CoordinationFormat.Encode(r.Coordination()), b => CoordinationFormat.TryReadState(b, out var v) ? Describe(v!) : null),
        ["RegisterOrigin"] = new(
            r => OriginIn(CoordinationRow.Write(r.Origin())), b => CoordinationRow.Read(RowWith(b)) is { } v ? CoordinationRow.Write(v) : null),
    };

    /// <summary>Encodes random values, and reads each of them back.</summary>
    public IEnumerable<(byte[] Input, byte[]? Output)> Samples(int count) => Run(count, mutations: 0);

    /// <summary>Reads random values with up to three changed fields.</summary>
    public IEnumerable<(byte[] Input, byte[]? Output)> Mutants(int count) => Run(count, mutations: 3);

    public static string Hash(IEnumerable<(byte[] Input, byte[]? Output)> runs)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var (input, output) in runs)
        {
            hash.AppendData(input);
            hash.AppendData(output ?? "refused"u8);
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset())[..12];
    }

    private static int RoleNameOffset(byte[] row) => row.AsSpan().IndexOf("store"u8) + "store".Length + 1;

    private static byte[] OriginIn(byte[] row)
    {
        using var reader = new BinaryReader(new MemoryStream(row[RoleNameOffset(row)..]));
        return Convert.FromBase64String(reader.ReadString());
    }

    private static byte[] RowWith(byte[] origin)
    {
        var row = CoordinationRow.Write(new RandomValues(seed: 0).Origin());
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(row.AsSpan(0, RoleNameOffset(row)));
        writer.Write(Convert.ToBase64String(origin));
        return bytes.ToArray();
    }

    private static byte[] With(ReadOnlyMemory<byte> encoded, params object?[] facts) => [.. encoded.Span, .. Encoding.UTF8.GetBytes(string.Join(' ', facts))];

    private static byte[] Describe(CoordinationState state) => With(
        state.Save(),
        [
            state.Locks.Bytes, state.Store.Bytes, state.Store.Log.Bytes, state.Locks.IsPaused,
            .. state.Locks.Watching, .. state.Locks.Grants, .. state.Store.Expiring,
            .. state.Store.Bound, .. state.Locks.Leases.Values.SelectMany(static lease => lease.Requests),
        ]);

    private IEnumerable<(byte[] Input, byte[]? Output)> Run(int count, int mutations)
    {
        var values = new RandomValues(seed: (ulong)mutations);
        for (var i = 0; i < count; i++)
        {
            var bytes = Encode(values);
            for (var left = mutations == 0 ? 0 : 1 + values.Random.Next(mutations); left > 0; left--)
            {
                bytes = FieldMutation.Apply(bytes, values.Random);
            }

            yield return (bytes, Reread(bytes));
        }
    }
}
