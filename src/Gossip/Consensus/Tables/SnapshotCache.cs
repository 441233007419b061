using System.Collections.Immutable;
using Gossip.Paxos;

namespace Gossip.Tables;

/// <summary>Builds the snapshots that reads return: the agreed table, with the heartbeats that arrived by gossip. Thread-safe.</summary>
/// <remarks>While neither the table nor the heartbeats change, all reads get the same object. A new snapshot reuses the rows that did not change.</remarks>
internal sealed class SnapshotCache
{
    private readonly Lock _gate = new();
    private readonly TableGossip _gossip = new();
    private TableSnapshot _snapshot = TableSnapshot.Empty;
    private TableState? _state;
    private HistoryId _historyId;
    private Position _position;
    private long _heartbeatChangeCount;

    /// <summary>The number of heartbeats in memory.</summary>
    public int HeartbeatCount
    {
        get
        {
            lock (_gate)
            {
                return _gossip.Count;
            }
        }
    }

    /// <summary>Gets the snapshot of a table that the voters have agreed on.</summary>
    public TableSnapshot GetSnapshot(RegisterValue value, ClusterView view)
    {
        var state = (TableState)value.State;
        lock (_gate)
        {
            _gossip.Observe(view);
            var isSame = ReferenceEquals(state, _state) || value.Position == _position;
            if (isSame && _heartbeatChangeCount == _gossip.ChangeCount)
            {
                return _snapshot;
            }

            // A slow read can return an older table than the cached one. Rows missing from the older table may be new rather than removed, so keep their
            // heartbeats.
            if (IsBefore(state.Version, _snapshot.Version))
            {
                return Build(state, onRemoved: null);
            }

            var canPatch = _state is not null && value.HistoryId == _historyId && _heartbeatChangeCount == _gossip.ChangeCount;
            _snapshot = canPatch && state.RecentKeys.GetKeysSince(_snapshot.Version.Stamp) is { } changedKeys
                ? Patch(state, changedKeys)
                : Build(state, name => _gossip.RemoveHeartbeat(name));
            _gossip.Prune(_snapshot);
            _state = state;
            _historyId = value.HistoryId;
            _position = value.Position;
            _heartbeatChangeCount = _gossip.ChangeCount;
            return _snapshot;
        }
    }

    /// <summary>Gets the snapshot of one row that this node has just written.</summary>
    public TableSnapshot GetSnapshot(TableVersion version, string key, StoredRow stored, ClusterView view)
    {
        var row = new TableRow(key, stored);
        lock (_gate)
        {
            _gossip.Observe(view);
            return new TableSnapshot(version, [row.WithHeartbeat(_gossip.FindHeartbeat(row.HeartbeatName))]);
        }
    }

    /// <summary>Records the heartbeats and table versions that members publish. Returns the highest version, or -1 if there is none.</summary>
    public int Observe(ClusterView view)
    {
        lock (_gate)
        {
            _gossip.Observe(view);
            _gossip.Prune(_snapshot); // reads prune as well, but a node that only watches never reads
            return _gossip.Version;
        }
    }

    /// <summary>Records a heartbeat that was reported on this node, so that the next read shows it.</summary>
    public void RecordHeartbeat(string name, DateTimeOffset time)
    {
        lock (_gate)
        {
            _gossip.Prune(_snapshot); // reads prune as well, but a node that only sends heartbeats never reads
            _gossip.RecordHeartbeat(name, time);
        }
    }

    /// <summary>
    /// Whether one version precedes another. Stamps (commit counters) break ties, because version numbers stop rising at <see cref="int.MaxValue"/>.
    /// </summary>
    private static bool IsBefore(TableVersion one, TableVersion other) =>
        one.Number < other.Number || (one.Number == other.Number && one.Stamp < other.Stamp);

    private TableRow ReuseOrCreateRow(TableRow? old, string key, StoredRow stored)
    {
        var row = old is not null && old.Matches(stored) ? old : new TableRow(key, stored);
        return row.WithHeartbeat(_gossip.FindHeartbeat(row.HeartbeatName));
    }

    /// <summary>Builds a snapshot from the previous one by replacing a few rows.</summary>
    private TableSnapshot Patch(TableState state, IReadOnlyCollection<string> changedKeys)
    {
        var rows = _snapshot.Rows.ToBuilder();
        foreach (var key in changedKeys.Where(static key => key != TableState.HiddenKey))
        {
            var index = TableSnapshot.BinarySearch(rows, key);
            var old = index >= 0 ? rows[index] : null;
            if (!state.Rows.TryGetValue(key, out var stored))
            {
                if (old is not null)
                {
                    _gossip.RemoveHeartbeat(old.HeartbeatName);
                    rows.RemoveAt(index);
                }

                continue;
            }

            var row = ReuseOrCreateRow(old, key, stored);
            if (old is not null)
            {
                rows[index] = row;
            }
            else
            {
                rows.Insert(~index, row);
            }
        }

        return new TableSnapshot(state.Version, rows.DrainToImmutable());
    }

    /// <summary>Builds a snapshot in one merge pass over the new rows and the previous snapshot's rows. Both are ordered by key.</summary>
    private TableSnapshot Build(TableState state, Action<string>? onRemoved)
    {
        var oldRows = _snapshot.Rows;
        var rows = ImmutableArray.CreateBuilder<TableRow>(state.Rows.Count);
        var i = 0;
        foreach (var (key, stored) in state.Rows)
        {
            if (key == TableState.HiddenKey)
            {
                continue;
            }

            TableRow? old = null;
            while (old is null && i < oldRows.Length)
            {
                var comparison = string.CompareOrdinal(oldRows[i].Key, key);
                if (comparison > 0)
                {
                    break;
                }

                if (comparison == 0)
                {
                    old = oldRows[i];
                }
                else
                {
                    onRemoved?.Invoke(oldRows[i].HeartbeatName);
                }

                i++;
            }

            rows.Add(ReuseOrCreateRow(old, key, stored));
        }

        for (; i < oldRows.Length; i++)
        {
            onRemoved?.Invoke(oldRows[i].HeartbeatName);
        }

        return new TableSnapshot(state.Version, rows.DrainToImmutable());
    }
}
