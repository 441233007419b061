namespace Gossip.Coordination;

/// <summary>
/// Recognizes the entries of the schedules that already run in a cluster. An import keeps them: they are newer than the backup's, and an older record
/// could start an occurrence twice.
/// </summary>
internal sealed class ScheduleEntries
{
    /// <summary>The start of the key of a schedule's last occurrence. The application's name, if any, and the schedule's name follow.</summary>
    public const string Records = "schedules";

    /// <summary>The start of the key of its expression, which sorts before its record.</summary>
    public const string Expressions = "schedule-expressions";

    public const string OwnerPrefix = "schedule-owners/";

    /// <summary>An application may have keys of its own that begin like records, so only a record with an expression counts.</summary>
    private readonly HashSet<string> _keys = new(StringComparer.Ordinal);

    /// <summary>Takes note of a key of the store.</summary>
    public void Add(string key)
    {
        if (key.StartsWith(Expressions, StringComparison.Ordinal) && key.AsSpan(Expressions.Length) is ['/' or '@', ..])
        {
            _keys.Add(key);
            _keys.Add(Records + key[Expressions.Length..]);
        }
    }

    public bool Contains(string key) => _keys.Contains(key) || key.StartsWith(OwnerPrefix, StringComparison.Ordinal);
}
