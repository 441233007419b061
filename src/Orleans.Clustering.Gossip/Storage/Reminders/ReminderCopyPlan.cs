namespace Orleans.Clustering.Gossip;

/// <summary>Decides what a copy does to its target. Pure.</summary>
/// <param name="Added">The reminders of the source that the target lacks.</param>
/// <param name="Replaced">The reminders of the source that have other times in the target.</param>
/// <param name="Removed">The reminders that only the target has. Left by an earlier copy, they would bring removed reminders back.</param>
internal sealed record ReminderCopyPlan(IReadOnlyList<ReminderEntry> Added, IReadOnlyList<ReminderEntry> Replaced, IReadOnlyList<ReminderEntry> Removed)
{
    /// <summary>Databases round times, at worst to seconds.</summary>
    private static readonly TimeSpan Rounding = TimeSpan.FromSeconds(1);

    public int Count => Added.Count + Replaced.Count + Removed.Count;

    public static ReminderCopyPlan Between(IList<ReminderEntry> source, IList<ReminderEntry> target, bool isTargetInUse)
    {
        var existing = target.ToLookup(KeyOf);
        var added = source.Where(reminder => !existing.Contains(KeyOf(reminder))).ToList();
        if (isTargetInUse)
        {
            return new(added, [], []); // what grains have written there is newer
        }

        var replaced = source.Where(reminder => existing[KeyOf(reminder)].Any(other => !HaveSameTimes(reminder, other))).ToList();
        return new(added, replaced, [.. target.ExceptBy(source.Select(KeyOf), KeyOf)]);
    }

    /// <summary>Whether a plan has announced each of these changes.</summary>
    public bool AreAmong(ReminderCopyPlan plan) => IsSubset(Added, plan.Added) && IsSubset(Replaced, plan.Replaced) && IsSubset(Removed, plan.Removed);

    private static bool IsSubset(IEnumerable<ReminderEntry> some, IEnumerable<ReminderEntry> all) => !some.ExceptBy(all.Select(KeyOf), KeyOf).Any();

    private static (GrainId Grain, string Name) KeyOf(ReminderEntry reminder) => (reminder.GrainId, reminder.ReminderName);

    private static bool HaveSameTimes(ReminderEntry one, ReminderEntry other) =>
        (InUtc(one.StartAt) - InUtc(other.StartAt)).Duration() < Rounding && (one.Period - other.Period).Duration() < TimeSpan.FromMilliseconds(1);

    private static DateTime InUtc(DateTime time) => time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : time;
}
