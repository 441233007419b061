using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Determines when a silo was last seen, by Orleans' rules. That is the latest of three times: the silo's start, its last heartbeat, and the last vote to
/// declare it dead.
/// </summary>
internal static class SiloLastSeen
{
    /// <summary>Reads the membership entry from a row of the table, and updates it with the row's latest heartbeat.</summary>
    public static MembershipEntry EntryOf(TableRow row)
    {
        var entry = SiloRow.Read(row.Value);
        if (row.Heartbeat is { } heartbeat && heartbeat.UtcDateTime > entry.IAmAliveTime)
        {
            entry.IAmAliveTime = heartbeat.UtcDateTime;
        }

        return entry;
    }

    /// <summary>Gets the time when a dead silo was last seen, or null if the row is not that of a dead silo.</summary>
    public static DateTimeOffset? GetIfDead(TableRow row)
    {
        if (!SiloRow.IsSilo(row) || EntryOf(row) is not { Status: SiloStatus.Dead } entry)
        {
            return null;
        }

        var last = entry.StartTime > entry.IAmAliveTime ? entry.StartTime : entry.IAmAliveTime;
        foreach (var (_, time) in entry.SuspectTimes ?? [])
        {
            if (time > last)
            {
                last = time;
            }
        }

        return new DateTimeOffset(last, TimeSpan.Zero);
    }
}
