using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>
/// Encodes and decodes the conditions and edits of a <see cref="WriteStore"/>. Unknown fields are rejected; <see cref="OperationFormat"/> explains why.
/// </summary>
internal static class EditFormat
{
    private const int KindField = 1;
    private const int KeyField = 2;
    private const int NumberField = 3;
    private const int ValueKindField = 4;
    private const int ValueField = 5;
    private const int TimeToLiveField = 6;
    private const int BoundToField = 7;

    private enum Kind
    {
        None = 0,
        Set = 1,
        Delete = 2,
        Add = 3,
    }

    public static void Write(ref WireWriter writer, int field, ImmutableArray<StoreCondition> conditions)
    {
        foreach (var condition in conditions)
        {
            var mark = writer.Begin(field);
            writer.Number(KindField, (int)condition.Kind);
            writer.Text(KeyField, condition.Key);
            writer.Number(NumberField, (ulong)condition.Number);
            writer.End(mark);
        }
    }

    public static void Write(ref WireWriter writer, int field, ImmutableArray<StoreEdit> edits)
    {
        foreach (var edit in edits)
        {
            var mark = writer.Begin(field);
            writer.Text(KeyField, edit.Key);
            switch (edit)
            {
                case SetEntry set:
                    writer.Number(KindField, (int)Kind.Set);
                    writer.Number(ValueKindField, (int)set.Kind);
                    writer.Bytes(ValueField, set.Value.Span);
                    writer.Number(TimeToLiveField, (ulong)set.TimeToLive.Ticks);
                    writer.Number(BoundToField, (ulong)set.BoundTo);
                    break;
                case AddToEntry add:
                    writer.Number(KindField, (int)Kind.Add);
                    writer.Number(NumberField, (ulong)add.Amount);
                    break;
                default:
                    writer.Number(KindField, (int)Kind.Delete);
                    break;
            }

            writer.End(mark);
        }
    }

    public static bool TryRead(ReadOnlySpan<byte> bytes, out StoreCondition condition)
    {
        var good = TryRead(bytes, out Fields fields);
        condition = new StoreCondition((StoreConditionKind)fields.Kind, fields.Key, (long)fields.Number);
        return good && condition.Kind is > StoreConditionKind.None and <= StoreConditionKind.Held;
    }

    public static bool TryRead(ReadOnlySpan<byte> bytes, out StoreEdit edit)
    {
        var good = TryRead(bytes, out Fields fields) && (fields.TimeToLive | fields.BoundTo) <= long.MaxValue / 2; // so that clock + TTL cannot overflow
        edit = (Kind)fields.Kind switch
        {
            Kind.Set when good =>
                new SetEntry(fields.Key, (PayloadKind)fields.ValueKind, fields.Value, TimeSpan.FromTicks((long)fields.TimeToLive), (long)fields.BoundTo),
            Kind.Delete when good => new DeleteEntry(fields.Key),
            Kind.Add when good => new AddToEntry(fields.Key, (long)fields.Number),
            _ => null!,
        };
        return edit is not null;
    }

    private static bool TryRead(ReadOnlySpan<byte> bytes, out Fields fields)
    {
        fields = new Fields { Key = "", Value = [] };
        var good = true;
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            switch (reader.Field)
            {
                case KindField:
                    reader.Read(ref fields.Kind);
                    break;
                case KeyField:
                    good = CoordinationText.TryRead(ref reader, out fields.Key);
                    break;
                case NumberField:
                    reader.Read(ref fields.Number);
                    break;
                case ValueKindField:
                    reader.Read(ref fields.ValueKind);
                    break;
                case ValueField:
                    good = reader.Type == WireType.Bytes && reader.Bytes.Length <= CoordinationLimits.MaxValueBytes;
                    fields.Value = good ? reader.Bytes.ToArray() : [];
                    break;
                case TimeToLiveField:
                    reader.Read(ref fields.TimeToLive);
                    break;
                case BoundToField:
                    reader.Read(ref fields.BoundTo);
                    break;
                default:
                    return false;
            }
        }

        return good && !reader.Malformed && fields.Key.Length > 0;
    }

    private struct Fields
    {
        public int Kind;
        public string Key;
        public ulong Number;
        public int ValueKind;
        public byte[] Value;
        public ulong TimeToLive;
        public ulong BoundTo;
    }
}
