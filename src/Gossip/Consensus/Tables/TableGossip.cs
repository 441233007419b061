namespace Gossip.Tables;

/// <summary>
/// Holds the table data that this node has received by gossip: the latest heartbeat of each row, and the highest version. Does no I/O. Not thread-safe.
/// </summary>
/// <remarks>Heartbeat times and versions never decrease here, even after a stale view or the death of the member that published them.</remarks>
internal sealed class TableGossip
{
    /// <summary>How many orphans (heartbeats without a row) may accumulate before pruning. Pruning removes those that no member publishes.</summary>
    private const int MaxOrphans = 1024;

    private readonly Dictionary<string, long> _times = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long>.AlternateLookup<ReadOnlySpan<char>> _timesBySpan;
    private ClusterView? _lastView;
    private int _pruneThreshold = MaxOrphans;

    public TableGossip() => _timesBySpan = _times.GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>The highest version that a member published, or -1 for none.</summary>
    public int Version { get; private set; } = -1;

    /// <summary>A counter that rises whenever a heartbeat is added or advances to a later time.</summary>
    public long ChangeCount { get; private set; }

    public int Count => _times.Count;

    /// <summary>Records the heartbeats and versions of the members whose metadata has changed since the previous call.</summary>
    public void Observe(ClusterView view)
    {
        if (ReferenceEquals(view, _lastView))
        {
            return;
        }

        var previousMembers = _lastView?.Members ?? [];
        var i = 0;
        foreach (var member in view.Members)
        {
            while (i < previousMembers.Length && previousMembers[i].Id.CompareTo(member.Id) < 0)
            {
                i++;
            }

            if (i == previousMembers.Length || previousMembers[i].Id != member.Id || !ReferenceEquals(previousMembers[i].SystemMetadata, member.SystemMetadata))
            {
                ReadMetadata(member.SystemMetadata);
            }
        }

        _lastView = view;
    }

    public void RecordHeartbeat(ReadOnlySpan<char> name, DateTimeOffset time)
    {
        if (!_timesBySpan.TryGetValue(name, out var known) || known < time.UtcTicks)
        {
            _timesBySpan[name] = time.UtcTicks;
            ChangeCount++;
        }
    }

    public DateTimeOffset? FindHeartbeat(string name) => _times.TryGetValue(name, out var ticks) ? new DateTimeOffset(ticks, TimeSpan.Zero) : null;

    /// <summary>Forgets a row that was removed.</summary>
    public void RemoveHeartbeat(string name) => _times.Remove(name);

    /// <summary>
    /// Removes heartbeats without a row, once there are many. Heartbeats that members still publish are kept, because their rows may be newer than the
    /// snapshot.
    /// </summary>
    public void Prune(TableSnapshot table)
    {
        if (_times.Count <= _pruneThreshold + table.Rows.Length)
        {
            return;
        }

        var rows = table.Rows.Select(row => (row.HeartbeatName, Time: FindHeartbeat(row.HeartbeatName))).ToArray();
        _times.Clear();
        foreach (var (name, time) in rows)
        {
            if (time is { } known)
            {
                RecordHeartbeat(name, known);
            }
        }

        foreach (var member in _lastView?.Members ?? [])
        {
            ReadMetadata(member.SystemMetadata);
        }

        _pruneThreshold = MaxOrphans + _times.Count; // at least MaxOrphans more heartbeats fit before the next pruning, however many members publish
    }

    private void ReadMetadata(MetadataMap metadata)
    {
        foreach (var (key, value) in metadata)
        {
            if (key == TableMetadataKeys.Version && value.TryGet(out ulong number) && number <= int.MaxValue)
            {
                Version = Math.Max(Version, (int)number);
            }
            else if (key.StartsWith(TableMetadataKeys.HeartbeatPrefix, StringComparison.Ordinal) && value.TryGet(out DateTimeOffset time))
            {
                RecordHeartbeat(key.AsSpan(TableMetadataKeys.HeartbeatPrefix.Length), time);
            }
        }
    }
}
