namespace Gossip.Tables;

/// <summary>The keys of the metadata entries that nodes gossip about the table.</summary>
internal static class TableMetadataKeys
{
    /// <summary>
    /// The highest version number that the node knows to be committed, as an unsigned integer. The coordinator (the node that commits changes) publishes it.
    /// </summary>
    public const string Version = "table.version";

    /// <summary>
    /// The prefix of a heartbeat's key, followed by a <see cref="HeartbeatName"/>. The value is the latest heartbeat that the node has reported for the named
    /// row, in UTC.
    /// </summary>
    public const string HeartbeatPrefix = "table.heartbeat.";
}
