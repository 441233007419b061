using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// When the tables without data directories that this node has met were created, on its own monotonic clock. A successor keeps the age of its predecessor.
/// Pure. Only the pump changes it, and it outlasts the node's generations.
/// </summary>
/// <remarks>Members pass on ages and no dates, because a machine that boots before its network may have an unset clock.</remarks>
internal sealed class TableAges
{
    private const int MaxTables = 16;

    /// <summary>The age of a table whose own members tell none. They grant locks without a wait, so nothing is gained if this node waits.</summary>
    public static readonly TimeSpan Untold = TimeSpan.FromDays(1);

    /// <summary>Ages differ from node to node by the delays of packets. Within this margin, the identities decide, so that all nodes agree.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);

    private volatile ImmutableDictionary<ulong, Instant> _createdAt = [];

    /// <summary>Records that a table has existed at a time.</summary>
    public void OnExisted(TableIdTag table, Instant time)
    {
        var known = _createdAt;
        var earliest = Instant.Min(time, known.GetValueOrDefault(table.Parent, Instant.Never));
        if (earliest < known.GetValueOrDefault(table.Table, Instant.Never))
        {
            // The members repeat the ages of the tables that still run.
            _createdAt = (known.Count < MaxTables ? known : known.Remove(known.MaxBy(static other => other.Value).Key)).SetItem(table.Table, earliest);
        }
    }

    public TimeSpan GetAge(TableIdTag table, Instant now) => now - _createdAt.GetValueOrDefault(table.Table, now);

    /// <summary>Gets the age of the table that was created last, or null. Any thread may ask.</summary>
    public TimeSpan? GetLowestAge(Instant now) => _createdAt is { IsEmpty: false } known ? now - known.Values.Max() : null;

    public bool IsOlder(TableIdTag table, TableIdTag other, Instant now)
    {
        var lead = GetAge(table, now) - GetAge(other, now);
        return lead.Duration() < Margin ? table.Table < other.Table : lead > TimeSpan.Zero;
    }
}

/// <summary>Another table without data directories, whose nodes have become members.</summary>
/// <param name="Table">See <see cref="TableIdTag.Table"/>.</param>
/// <param name="IsOlder">Whether it was created before this node's table.</param>
internal readonly record struct ConflictingTable(ulong Table, bool IsOlder);
