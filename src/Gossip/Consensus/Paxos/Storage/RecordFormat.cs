using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>Encodes and decodes the records of an acceptor.</summary>
internal sealed class RecordFormat(ValueFormat values, int frameBytes = RecordFormat.UsualFrameBytes)
{
    /// <summary>The field of a record in the payload of a frame.</summary>
    public const int RecordField = 1;

    public const int UsualFrameBytes = 2 * 1024 * 1024;

    private const int Overhead = 256;

    /// <summary>
    /// The size at which a frame of a <see cref="LargeRecord"/> is complete. Each frame is flushed alone, because a flush of another file on the same disk,
    /// such as the table's log, may have to wait for it.
    /// </summary>
    public int FrameBytes => frameBytes;

    /// <summary>The state of a new register.</summary>
    public IRegisterState Empty => values.States.Empty;

    public static byte[] Encode(AcceptorRecord record) => WireEncoding.Encode(record, AcceptorRecord.Write);

    /// <summary>Estimates the encoded size of a record that has no large value.</summary>
    public static int SizeHint(AcceptorRecord record) => Overhead + record switch
    {
        AcceptRecord accept => accept.Delta.SizeHint,
        InstallRecord install => install.Value.Encoded.Length,
        BindRecord bind => bind.Value.Encoded.Length,
        CheckpointRecord checkpoint => (checkpoint.Value?.Encoded.Length ?? 0) + (checkpoint.PreviousValue?.Encoded.Length ?? 0),
        _ => 0,
    };

    public bool TryRead(ReadOnlySpan<byte> bytes, out AcceptorRecord record) => AcceptorRecord.TryRead(bytes, values.States, out record);

    /// <summary>Writes the records of one frame.</summary>
    public static void WriteRecords(ref WireWriter writer, IReadOnlyList<AcceptorRecord> records)
    {
        for (var i = 0; i < records.Count; i++)
        {
            var mark = writer.Begin(RecordField);
            AcceptorRecord.Write(ref writer, records[i]);
            writer.End(mark);
        }
    }
}
