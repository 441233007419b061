namespace Gossip;

/// <summary>What happens to occurrences that pass while no node can start them: all are down, they have no majority, or the job still runs.</summary>
public enum MissedOccurrences
{
    /// <summary>The latest one starts as soon as possible, and the earlier ones are skipped.</summary>
    RunLatest,

    /// <summary>All are skipped. An occurrence that is less than a minute late still starts, so a change of the leader skips none.</summary>
    Skip,

    /// <summary>All start, one after the other, the oldest first.</summary>
    RunAll,
}

/// <summary>The options of a schedule. They should be the same on all nodes.</summary>
public sealed record ScheduleOptions
{
    /// <summary>
    /// The name under which the cluster elects the schedule's node and remembers its last occurrence. Each schedule needs one, such as
    /// <c>nightly-report</c>. Keep it: under another name or another <see cref="GossipOptions.ApplicationName"/>, it is another schedule.
    /// </summary>
    public string? Name { get; init; }

    /// <summary>
    /// The time zone of the expression. A time that summer time skips is due right after the gap. In a repeated hour, a fixed time is due once, and an
    /// interval such as <c>*/15 * * * *</c> is due in both passes. Default: UTC.
    /// </summary>
    public TimeZoneInfo TimeZone { get; init; } = TimeZoneInfo.Utc;

    /// <summary>The rule for missed occurrences. Default: <see cref="MissedOccurrences.RunLatest"/>.</summary>
    public MissedOccurrences Missed { get; init; }
}
