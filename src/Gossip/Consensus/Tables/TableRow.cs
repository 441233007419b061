using Gossip.Tables;

namespace Gossip;

/// <summary>One row of the table at one version. Immutable, with its own copy of the bytes.</summary>
public sealed class TableRow
{
    private readonly StoredRow _stored;

    /// <summary>Creates a row as the commit of <paramref name="version"/> writes it, for a test.</summary>
    public TableRow(string key, ReadOnlyMemory<byte> value, TableVersion version = default, bool isTerminal = false, DateTimeOffset? heartbeat = null)
        : this(key, new StoredRow(value, version.Stamp, isTerminal)) => Heartbeat = heartbeat;

    internal TableRow(string key, StoredRow stored)
        : this(key, Tables.HeartbeatName.FromKey(key), stored, stored.Value.ToArray(), heartbeat: null)
    {
    }

    private TableRow(string key, string heartbeatName, StoredRow stored, ReadOnlyMemory<byte> value, DateTimeOffset? heartbeat)
    {
        Key = key;
        HeartbeatName = heartbeatName;
        _stored = stored;
        Value = value;
        Heartbeat = heartbeat;
    }

    /// <summary>The key; case-sensitive.</summary>
    public string Key { get; }

    /// <summary>The bytes of the row. The table does not interpret them.</summary>
    public ReadOnlyMemory<byte> Value { get; }

    /// <summary>Opaque text that differs for each commit that writes this row. Never null. Heartbeats do not change it.</summary>
    public string Etag => TableEtag.Format(_stored.Stamp);

    /// <summary>Whether the row is terminal, that is, marked as final, like the row of a dead silo. No update can make it non-terminal again.</summary>
    public bool IsTerminal => _stored.IsTerminal;

    /// <summary>
    /// The latest heartbeat that this node has received, in UTC, or null for none. Heartbeats spread by gossip, so another node may know a
    /// later one.
    /// </summary>
    public DateTimeOffset? Heartbeat { get; }

    /// <summary>The name under which the row's heartbeats are gossiped.</summary>
    internal string HeartbeatName { get; }

    internal long Stamp => _stored.Stamp;

    internal bool Matches(StoredRow stored) => _stored == stored;

    internal TableRow WithHeartbeat(DateTimeOffset? heartbeat) => heartbeat == Heartbeat ? this : new(Key, HeartbeatName, _stored, Value, heartbeat);
}
