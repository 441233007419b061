using System.Collections.Immutable;
using Gossip.Paxos;
using Gossip.Wire;

namespace Gossip.Tables;

/// <summary>Encodes and decodes tables, their changes and the results of changes.</summary>
internal sealed class TableFormat : IRegisterFormat
{
    public static TableFormat Instance { get; } = new();

    public IRegisterState Empty => TableState.Empty;

    public static byte[] Encode(TableState table) => WireEncoding.Encode(table, TableState.Write);

    public static byte[] Encode(in TableResult result) => WireEncoding.Encode(result, TableResult.Write);

    public static byte[] Encode(TableChange change) => WireEncoding.Encode(EncodedTableChange.Of(change), EncodedTableChange.Write);

    public static bool TryReadResult(ReadOnlySpan<byte> bytes, out TableResult result) => TableResult.TryRead(bytes, out result);

    public static bool TryReadChange(ReadOnlySpan<byte> bytes, out TableChange change)
    {
        change = EncodedTableChange.TryRead(bytes, out var encoded) ? encoded.ToChange()! : null!;
        return change is not null;
    }

    public bool TryRead(ReadOnlySpan<byte> bytes, out IRegisterState state)
    {
        var good = TableState.TryRead(bytes, out var table);
        state = good ? table : TableState.Empty;
        return good;
    }
}

internal enum TableChangeKind
{
    None = 0,
    Insert = 1,
    Update = 2,
    Remove = 3,
    Clear = 4,
    Restore = 5,
}

/// <summary>Any change of the table: an insert or an update has one row, and a removal has rows without values.</summary>
[WireMessage(KeepsUnknown = true)]
internal readonly partial record struct EncodedTableChange(
    [Field(1)] TableChangeKind Kind,
    [Inline] TableVersion Version,
    [Field(4)] ImmutableArray<(string Key, StoredRow Row)> Rows,
    [Field(5)] int Floor = 0,
    ReadOnlyMemory<byte> Unknown = default)
{
    public static EncodedTableChange Of(TableChange change) => change switch
    {
        InsertRow insert => new(TableChangeKind.Insert, insert.Expected, [(insert.Key, new(insert.Value, Stamp: 0, insert.IsTerminal))], insert.Floor),
        UpdateRow update => new(TableChangeKind.Update, update.Expected, [(update.Key, new(update.Value, update.RowStamp, update.IsTerminal))]),
        RemoveRows remove => new(
            TableChangeKind.Remove, default, ImmutableArray.CreateRange(remove.Rows, static row => (row.Key, new StoredRow(default, row.Stamp, false)))),
        ClearTable => new(TableChangeKind.Clear, default, []),
        RestoreTable restore => new(TableChangeKind.Restore, restore.Version, restore.Rows, Unknown: restore.Unknown),
        _ => throw new ArgumentOutOfRangeException(nameof(change), change, "Not a change of a table."),
    };

    /// <summary>Gets the change. Returns null if the kind is unknown, or has another number of rows.</summary>
    public TableChange? ToChange() => (Kind, Rows) switch
    {
        (TableChangeKind.Insert, [var (key, row)]) => new InsertRow(Version, key, row.Value, row.IsTerminal, Floor),
        (TableChangeKind.Update, [var (key, row)]) => new UpdateRow(Version, key, row.Stamp, row.Value, row.IsTerminal),
        (TableChangeKind.Remove, _) => new RemoveRows(ImmutableArray.CreateRange(Rows, static row => (row.Key, row.Row.Stamp))),
        (TableChangeKind.Clear, []) => new ClearTable(),
        (TableChangeKind.Restore, _) => new RestoreTable(Version, Rows) { Unknown = Unknown },
        _ => null,
    };
}
