using System.Buffers;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// The format of an acceptor's whole state when a value in it is large. It is an outline, which is the checkpoint record without the large states, and then
/// the pieces that build each of them from a basis that the reader already has. The record can span frames, and counts only if its end is there. An instance
/// reads one such record. Pure (no I/O).
/// </summary>
internal sealed class LargeRecord
{
    public const int OutlineField = 2;
    public const int EndField = 6;
    private const int PreviousBasisField = 3;
    private const int ValueBasisField = 4;
    private const int PieceField = 5;

    /// <summary>The most that a field's key and its length or number take.</summary>
    private const int FieldOverhead = 16;

    /// <summary>The index of the basis that is this record's own previous value, which comes before its value.</summary>
    private const int OwnPrevious = 3;

    private readonly IRegisterState?[] _bases;
    private CheckpointRecord _record;
    private IRegisterState? _building;
    private int _buildingField;

    /// <param name="outline">The first field of the record.</param>
    /// <param name="before">The state that the earlier records lead to.</param>
    /// <param name="empty">The state of a new register.</param>
    public LargeRecord(CheckpointRecord outline, CheckpointRecord before, IRegisterState empty)
    {
        _record = outline;
        _bases = Bases(before, empty);
    }

    /// <summary>The record, once its end has been read.</summary>
    public CheckpointRecord? Complete { get; private set; }

    /// <summary>Whether a record has a whole value with a large state, and so cannot be encoded in one piece.</summary>
    public static bool IsNeededFor(AcceptorRecord record) => record switch
    {
        AcceptRecord accept => IsLarge(accept.Delta.Full),
        InstallRecord install => IsLarge(install.Value),
        BindRecord bind => IsLarge(bind.Value),
        CheckpointRecord checkpoint => IsLarge(checkpoint.Value) || IsLarge(checkpoint.PreviousValue),
        _ => false,
    };

    /// <summary>Encodes the payloads of the record's frames. Each is valid only until the next is requested.</summary>
    /// <param name="record">The state to write.</param>
    /// <param name="before">The state that the earlier records lead to. Only the difference from it is written.</param>
    /// <param name="format">The format of the other records.</param>
    public static IEnumerable<ReadOnlyMemory<byte>> Encode(CheckpointRecord record, CheckpointRecord before, RecordFormat format)
    {
        var frame = new ArrayBufferWriter<byte>();
        var bases = Bases(before, format.Empty);
        Write(frame, OutlineField, RecordFormat.Encode(record with { Value = Outline(record.Value), PreviousValue = Outline(record.PreviousValue) }));
        foreach (var (field, value) in new[] { (PreviousBasisField, record.PreviousValue), (ValueBasisField, record.Value) })
        {
            if (value?.State is not { IsLarge: true } state)
            {
                continue;
            }

            var index = ChooseBasis(bases, state);
            Write(frame, field, index + 1);
            foreach (var piece in state.PiecesSince(bases[index]!))
            {
                if (frame.WrittenCount >= format.FrameBytes)
                {
                    yield return frame.WrittenMemory;
                    frame.ResetWrittenCount();
                }

                Write(frame, PieceField, piece);
            }

            bases[OwnPrevious] = state;
        }

        Write(frame, EndField, 1);
        yield return frame.WrittenMemory;

        RegisterValue? Outline(RegisterValue? value) => IsLarge(value) ? value!.WithState(format.Empty) : value;
    }

    /// <summary>Reads the next field after the outline. Returns false if it is malformed or out of place.</summary>
    public bool TryAdd(in WireReader reader)
    {
        switch (reader.Field, reader.Type)
        {
            case (PieceField, WireType.Bytes):
                _building = _building?.WithPiece(reader.Bytes);
                return _building is not null;
            case (PreviousBasisField or ValueBasisField, WireType.Varint) when reader.Field > _buildingField && TryEndState():
                _buildingField = reader.Field;
                _building = reader.Number - 1 < (ulong)_bases.Length ? _bases[reader.Number - 1] : null;
                return _building is not null;
            case (EndField, WireType.Varint) when TryEndState():
                Complete = _record;
                return true;
            default:
                return false;
        }
    }

    private static bool IsLarge(RegisterValue? value) => value is { State.IsLarge: true };

    /// <summary>Lists the states from which pieces can start. A record refers to one by its index plus 1.</summary>
    private static IRegisterState?[] Bases(CheckpointRecord before, IRegisterState empty) => [empty, before.Value?.State, before.PreviousValue?.State, null];

    /// <summary>Prefers the state itself, then any large state, and then the empty state. A similar basis needs fewer pieces.</summary>
    private static int ChooseBasis(IRegisterState?[] bases, IRegisterState state)
    {
        var same = Array.FindIndex(bases, basis => ReferenceEquals(basis, state));
        if (same >= 0)
        {
            return same;
        }

        var large = Array.FindIndex(bases, static basis => basis is { IsLarge: true });
        return Math.Max(0, large);
    }

    private static void Write(ArrayBufferWriter<byte> frame, int field, int number)
    {
        var writer = new WireWriter(frame.GetSpan(FieldOverhead));
        writer.Number(field, number);
        frame.Advance(writer.Position);
    }

    private static void Write(ArrayBufferWriter<byte> frame, int field, byte[] bytes)
    {
        var writer = new WireWriter(frame.GetSpan(FieldOverhead + bytes.Length));
        writer.Bytes(field, bytes);
        frame.Advance(writer.Position);
    }

    /// <summary>Puts the state that was being built into its value.</summary>
    private bool TryEndState()
    {
        switch (_building, _buildingField, _record)
        {
            case ({ IsLarge: true } state, PreviousBasisField, { PreviousValue: { } previous }):
                _record = _record with { PreviousValue = previous.WithState(state) };
                _bases[OwnPrevious] = state;
                return true;
            case ({ IsLarge: true } state, ValueBasisField, { Value: { } value }):
                _record = _record with { Value = value.WithState(state) };
                return true;
            default:
                return _building is null;
        }
    }
}
