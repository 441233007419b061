using System.Collections.Immutable;
using Gossip.Paxos;
using Gossip.Wire;

namespace Gossip.Tables;

/// <summary>
/// The state of the membership table: rows with etags, and one version for the whole table. It is held in a register (a value that the voters agree on).
/// Immutable. Applying a change never throws.
/// </summary>
[WireMessage(KeepsUnknown = true), IgnoredField(1, typeof(int)), IgnoredField(5, typeof(int))] // the kind and the floor of an EncodedTableChange
internal sealed partial class TableState : IRegisterState
{
    /// <summary>
    /// How far a successor table's version starts above the highest known version of the lost table that it replaces. The jump must exceed the number of
    /// commits that no surviving node has seen. Those span only a few seconds, at a few commits per second.
    /// </summary>
    public const int SuccessorJump = 1 << 20;

    /// <summary>The key of the row that identifies the separate register for the locks and the key-value store. Users do not see this row.</summary>
    public const string HiddenKey = "gossip.coordination";

    public static TableState Empty { get; } = new()
    {
        Rows = ImmutableSortedDictionary.Create<string, StoredRow>(StringComparer.Ordinal),
    };

    [Inline]
    public TableVersion Version { get; init; }

    public required ImmutableSortedDictionary<string, StoredRow> Rows { get; init; }

    /// <summary>The size of the rows in bytes, as <see cref="TableLimits.MaxBytes"/> counts it.</summary>
    public int SizeInBytes { get; init; }

    /// <summary>Encoded fields that only newer library versions understand. They are written back unchanged.</summary>
    public ReadOnlyMemory<byte> Unknown { get; init; }

    /// <summary>The keys of the rows that the latest commits changed. They are not part of the agreed value.</summary>
    public ChangedKeyList RecentKeys { get => field ??= ChangedKeyList.CreateEmpty(Version.Stamp); private init; }

    /// <summary>Counts the size of the rows while they are decoded. A repeated key makes the size too large, so that the table is refused.</summary>
    [Field(4)]
    private IEnumerable<KeyValuePair<string, StoredRow>> SavedRows
    {
        get => Rows;
        init
        {
            var rows = Empty.Rows.ToBuilder();
            var size = 0L;
            foreach (var (key, row) in value)
            {
                size += rows.TryAdd(key, row) ? SizeOf(key, row.Value) : int.MaxValue;
            }

            Rows = rows.ToImmutable();
            SizeInBytes = int.CreateSaturating(size);
        }
    }

    public static int SizeOf(string key, ReadOnlyMemory<byte> value) =>
        System.Text.Encoding.UTF8.GetByteCount(key) + value.Length + TableLimits.RowOverhead;

    public IRegisterState Apply(ReadOnlySpan<byte> change, out ReadOnlyMemory<byte> result)
    {
        var outcome = TableOutcome.Unknown;
        var after = TableFormat.TryReadChange(change, out var decoded) ? Apply(decoded, out outcome) : this;
        result = TableFormat.Encode(new TableResult(outcome, after.Version));
        return after;
    }

    public TableState Apply(TableChange change, out TableOutcome outcome)
    {
        if (change is InsertRow or UpdateRow && Version.Number == int.MaxValue)
        {
            outcome = TableOutcome.VersionExhausted;
            return this;
        }

        return change switch
        {
            InsertRow insert => Insert(insert, out outcome),
            UpdateRow update => Update(update, out outcome),
            RemoveRows remove => Remove(remove, out outcome),
            ClearTable => Clear(out outcome),
            RestoreTable restore => Restore(restore, out outcome),
            _ => throw new ArgumentOutOfRangeException(nameof(change), change, "Not a change of a table."),
        };
    }

    public ReadOnlyMemory<byte> Save() => TableFormat.Encode(this);

    public long Height => Version.Number;

    /// <summary>
    /// Creates the change that initializes a successor from this table. The lost table may have had later commits, each of which raised both the version number
    /// and the stamp (the counter behind etags). Both therefore jump by the same amount, so that no number or etag is used twice.
    /// </summary>
    public ReadOnlyMemory<byte> CreateSuccessorChange(long above)
    {
        var highest = above <= int.MaxValue ? Math.Max(above, Version.Number) : Version.Number; // ignores a reported version that no table can reach
        var number = (int)Math.Min(highest + SuccessorJump, int.MaxValue);
        var version = new TableVersion(number, Version.Stamp + (number - Version.Number));
        return TableFormat.Encode(new RestoreTable(version, [.. Rows.Select(row => (row.Key, row.Value))]) { Unknown = Unknown });
    }

    private TableState Restore(RestoreTable restore, out TableOutcome outcome)
    {
        var rows = Rows.SetItems(restore.Rows.Select(row => KeyValuePair.Create(row.Key, row.Row)));
        var bytes = rows.Sum(row => (long)SizeOf(row.Key, row.Value.Value));
        if (Version != default || !Rows.IsEmpty)
        {
            outcome = TableOutcome.Conflict;
            return this;
        }

        if (bytes > TableLimits.MaxBytes)
        {
            outcome = TableOutcome.Full;
            return this;
        }

        outcome = TableOutcome.Done;
        return new TableState { Version = restore.Version, Rows = rows, SizeInBytes = (int)bytes, Unknown = restore.Unknown };
    }

    private TableState Insert(InsertRow insert, out TableOutcome outcome)
    {
        if (insert.Expected != Version || Rows.ContainsKey(insert.Key))
        {
            outcome = TableOutcome.Conflict;
            return this;
        }

        // A jump is safe at the very first commit, because no node has seen an earlier version.
        var floor = Version.Stamp == 0 ? insert.Floor : 0;
        return Put(insert.Key, insert.Value, insert.IsTerminal, SizeOf(insert.Key, insert.Value), floor, out outcome);
    }

    private TableState Update(UpdateRow update, out TableOutcome outcome)
    {
        if (update.Expected != Version || !Rows.TryGetValue(update.Key, out var row) || row.Stamp != update.RowStamp)
        {
            outcome = TableOutcome.Conflict;
            return this;
        }

        if (row.IsTerminal && !update.IsTerminal)
        {
            outcome = TableOutcome.Terminal;
            return this;
        }

        return Put(update.Key, update.Value, update.IsTerminal, update.Value.Length - row.Value.Length, 0, out outcome);
    }

    private TableState Remove(RemoveRows remove, out TableOutcome outcome)
    {
        var rows = Rows;
        var bytes = SizeInBytes;
        List<string> removed = [];
        foreach (var (key, stamp) in remove.Rows)
        {
            if (rows.TryGetValue(key, out var row) && row.Stamp == stamp)
            {
                rows = rows.Remove(key);
                bytes -= SizeOf(key, row.Value);
                removed.Add(key);
            }
        }

        return removed.Count == 0 ? NoChange(out outcome) : Commit(rows, bytes, 0, removed, out outcome);
    }

    private TableState Clear(out TableOutcome outcome) =>
        Rows.IsEmpty ? NoChange(out outcome) : Commit(Empty.Rows, 0, 0, [.. Rows.Keys], out outcome);

    private TableState Put(string key, ReadOnlyMemory<byte> value, bool isTerminal, int growth, int floor, out TableOutcome outcome)
    {
        if (SizeInBytes + growth > TableLimits.MaxBytes)
        {
            outcome = TableOutcome.Full;
            return this;
        }

        return Commit(Rows.SetItem(key, new StoredRow(value, Version.Stamp + 1, isTerminal)), SizeInBytes + growth, floor, [key], out outcome);
    }

    private TableState NoChange(out TableOutcome outcome)
    {
        outcome = TableOutcome.NoChange;
        return this;
    }

    private TableState Commit(
        ImmutableSortedDictionary<string, StoredRow> rows, int bytes, int floor, IReadOnlyCollection<string> changedKeys, out TableOutcome outcome)
    {
        outcome = TableOutcome.Done;
        var number = Version.Number == int.MaxValue ? int.MaxValue : Version.Number + 1;
        var stamp = Version.Stamp + 1;
        return new TableState
        {
            Version = new TableVersion(Math.Max(number, floor), stamp),
            Rows = rows,
            SizeInBytes = bytes,
            Unknown = Unknown,
            RecentKeys = RecentKeys.Add(changedKeys, stamp),
        };
    }

    private bool IsWellFormed() => SizeInBytes <= TableLimits.MaxBytes;

    /// <summary>Enumerates the rows as a dictionary. Through the interface, encoding takes a third longer.</summary>
    private static void WriteSavedRows(ref WireWriter writer, int field, IEnumerable<KeyValuePair<string, StoredRow>> rows)
    {
        foreach (var (key, row) in (ImmutableSortedDictionary<string, StoredRow>)rows)
        {
            StoredRow.Write(ref writer, field, key, row);
        }
    }
}
