using System.Text;
using Gossip.Tables;

namespace Gossip.Simulation.Registers;

internal enum TableOperationKind
{
    Read,
    Insert,
    Update,
    Remove,
}

/// <summary>An operation of a client with its result.</summary>
internal sealed class TableOperation : IHistoryOperation<TableState>
{
    public required int Index { get; init; }

    public required int Client { get; init; }

    public required TableOperationKind Kind { get; init; }

    public required long Begun { get; init; }

    /// <summary>The time of the answer; never, without one.</summary>
    public long Ended { get; set; } = long.MaxValue;

    public TableVersion Expected { get; set; }

    public string Key { get; set; } = "";

    public string Value { get; set; } = "";

    public long RowStamp { get; set; }

    /// <summary>The lowest version of an insertion that is the first commit.</summary>
    public int Floor { get; set; }

    /// <summary>The result of a change.</summary>
    public TableResult Result { get; set; }

    /// <summary>The result of a read.</summary>
    public TableState? Seen { get; set; }

    public bool IsAnswered => Ended != long.MaxValue;

    public bool IsCommit => IsAnswered && Kind != TableOperationKind.Read && Result.Outcome == TableOutcome.Done;

    /// <summary>Gets the table after the operation. Returns null if the answer would differ from the recorded one.</summary>
    public TableState? Run(TableState state)
    {
        if (Kind == TableOperationKind.Read)
        {
            var isSame = Seen is null || (Seen.Version == state.Version && Seen.Rows.SequenceEqual(state.Rows));
            return isSame ? state : null;
        }

        var after = state.Apply(Change(), out var outcome);
        var isTrue = !IsAnswered || (outcome == Result.Outcome && (outcome != TableOutcome.Done || after.Version == Result.Version));
        return isTrue ? after : null;
    }

    private TableChange Change() => Kind switch
    {
        TableOperationKind.Insert => new InsertRow(Expected, Key, Encoding.UTF8.GetBytes(Value), IsTerminal: false, Floor: 0),
        TableOperationKind.Update => new UpdateRow(Expected, Key, RowStamp, Encoding.UTF8.GetBytes(Value), IsTerminal: false),
        _ => new RemoveRows([(Key, RowStamp)]),
    };

    public override string ToString() =>
        $"{Index}: {Kind} of {Client} at {Trace.Seconds(Begun):F4}..{(IsAnswered ? Trace.Seconds(Ended) : double.PositiveInfinity):F4} {Key}={Value} expecting "
        + $"{Expected.Number} -> {Result.Outcome} {(Seen?.Version ?? Result.Version).Number}";
}

/// <summary>All operations of all clients, in the order in which they began.</summary>
internal sealed class TableHistory
{
    private readonly List<TableOperation> _operations = [];

    public IReadOnlyList<TableOperation> Operations => _operations;

    public TableOperation Begin(int client, TableOperationKind kind, long now)
    {
        var operation = new TableOperation { Index = _operations.Count, Client = client, Kind = kind, Begun = now };
        _operations.Add(operation);
        return operation;
    }
}
