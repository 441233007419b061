using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Agreement;

/// <summary>Encodes and decodes batches.</summary>
/// <remarks>
/// <see cref="Batch.Forgotten"/> is written as the last expired session, with no node and the serial as its generation. Older library versions find no such
/// session to remove, and compute the same digest. They would drop a new field, and their digest would differ.
/// </remarks>
internal static class BatchFormat
{
    private const int NewLineageField = 1;
    private const int ChangeField = 2;
    private const int ExpiredField = 3;
    private const int SealField = 4;
    private const int InheritedField = 5;
    private const int MaintenanceField = 6;

    public static ReadOnlyMemory<byte> Encode(Batch batch) => WireEncoding.Encode(batch, Write);

    public static bool TryRead(ReadOnlySpan<byte> bytes, out Batch batch)
    {
        var newLineage = default(Lineage);
        Sessions? inherited = null;
        ReadOnlyMemory<byte> maintenanceChange = default;
        var changes = ImmutableArray.CreateBuilder<Change>();
        var expired = ImmutableArray.CreateBuilder<NodeInstance>();
        var seal = ImmutableArray.CreateBuilder<AcceptorId>();
        var forgotten = 0L;
        var good = true;
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            switch (reader.Field)
            {
                case NewLineageField:
                    good = AgreementFields.TryReadLineage(reader.Bytes, out newLineage);
                    break;
                case ChangeField:
                    good = ChangeFormat.TryRead(reader.Bytes, out var change);
                    changes.Add(change);
                    break;
                case InheritedField:
                    inherited ??= Sessions.None;
                    good = SessionFormat.TryReadNext(reader.Bytes, ref inherited);
                    break;
                case MaintenanceField:
                    maintenanceChange = reader.Bytes.ToArray();
                    break;
                case ExpiredField:
                    good = AgreementFields.TryReadInstance(reader.Bytes, out var session);
                    if (session.Id.IsNone)
                    {
                        good &= session.Generation <= long.MaxValue;
                        forgotten = (long)session.Generation;
                    }
                    else
                    {
                        expired.Add(session);
                    }

                    break;
                case SealField:
                    good = AgreementFields.TryReadAcceptor(reader.Bytes, out var acceptor) && seal.Count < Configuration.MaxAcceptors;
                    seal.Add(acceptor);
                    break;
            }
        }

        batch = new Batch
        {
            NewLineage = newLineage,
            Inherited = inherited,
            Maintenance = maintenanceChange,
            Changes = changes.ToImmutable(),
            Expired = expired.ToImmutable(),
            Forgotten = forgotten,
            Seal = seal.ToImmutable(),
        };
        return good && !reader.Malformed;
    }

    private static void Write(ref WireWriter writer, Batch batch)
    {
        if (!batch.NewLineage.IsNone)
        {
            AgreementFields.Write(ref writer, NewLineageField, batch.NewLineage);
        }

        if (batch.Inherited is not null)
        {
            SessionFormat.Write(ref writer, InheritedField, batch.Inherited);
        }

        if (!batch.Maintenance.IsEmpty)
        {
            writer.Bytes(MaintenanceField, batch.Maintenance.Span);
        }

        foreach (var change in batch.Changes)
        {
            ChangeFormat.Write(ref writer, ChangeField, change);
        }

        foreach (var session in batch.Expired)
        {
            AgreementFields.Write(ref writer, ExpiredField, session);
        }

        if (batch.Forgotten != 0)
        {
            AgreementFields.Write(ref writer, ExpiredField, new NodeInstance(default, (ulong)batch.Forgotten));
        }

        foreach (var acceptor in batch.Seal)
        {
            AgreementFields.Write(ref writer, SealField, acceptor);
        }
    }
}
