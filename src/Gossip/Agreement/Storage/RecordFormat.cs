using Gossip.Wire;

namespace Gossip.Agreement;

/// <summary>Encodes and decodes the records of an acceptor.</summary>
internal sealed class RecordFormat(ValueFormat values)
{
    private const int Overhead = 256;

    public static byte[] Encode(AcceptorRecord record) => WireEncoding.Encode(record, AcceptorRecord.Write, Overhead + record switch
    {
        AcceptRecord accept => accept.Delta.SizeHint,
        InstallRecord install => install.Value.Encoded.Length,
        BindRecord bind => bind.Value.Encoded.Length,
        CheckpointRecord checkpoint => (checkpoint.Value?.Encoded.Length ?? 0) + (checkpoint.PreviousValue?.Encoded.Length ?? 0),
        _ => 0,
    });

    public bool TryRead(ReadOnlySpan<byte> bytes, out AcceptorRecord record) => AcceptorRecord.TryRead(bytes, values.States, out record);
}
