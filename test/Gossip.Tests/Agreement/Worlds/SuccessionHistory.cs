using Gossip.Agreement;
using Gossip.Tables;

namespace Gossip.Tests.Agreement.Worlds;

/// <summary>
/// The answers to clients over a chain of registers, checked as they arrive. Rows are only added. So each version must contain all earlier rows of
/// its register, and all rows of the previous register that members had seen.
/// </summary>
internal sealed class SuccessionHistory
{
    private readonly Dictionary<int, string> _written = [];
    private readonly Dictionary<int, HashSet<string>> _inherited = [];
    private readonly Dictionary<Guid, HistoryId> _registers = [];
    private readonly List<string> _order = [];

    /// <summary>The first violation, or null.</summary>
    public string? Violation { get; private set; }

    public int Writes => _written.Count;

    public int Reads { get; private set; }

    public int Successors => _registers.Count - 1;

    /// <summary>The highest version that any client knows.</summary>
    public int Highest { get; private set; }

    /// <summary>A member belongs to a register. Of each there is one at most, and one successor.</summary>
    public bool IsNew(HistoryId historyId)
    {
        if (historyId.IsNone || !_registers.TryAdd(historyId.Incarnation, historyId))
        {
            return false;
        }

        if (_registers.Values.FirstOrDefault(other => other.Ordinal == historyId.Ordinal && other.Incarnation != historyId.Incarnation)
            is { IsNone: false } rival)
        {
            Break($"{historyId} stands beside {rival}");
        }

        return true;
    }

    /// <summary>A register must begin with at least these rows.</summary>
    public void Inherits(int ordinal, IEnumerable<string> keys) => _inherited[ordinal] = [.. keys];

    /// <summary>Records the answer for a new row. Its call began when <paramref name="before"/> was the highest answered version.</summary>
    public void Wrote(string key, int version, int before)
    {
        if (version <= before)
        {
            Break($"{key} was written as version {version} after version {before} had been told of");
        }

        if (!_written.TryAdd(version, key))
        {
            Break($"{key} and {_written[version]} were both written as version {version}");
        }

        Highest = Math.Max(Highest, version);
    }

    public void Read(TableState table, int before)
    {
        Reads++;
        var version = table.Version.Number;
        if (version < before)
        {
            Break($"version {version} was read after version {before} had been told of");
        }

        var ordinal = OrdinalOf(version);
        if (_written.FirstOrDefault(row => row.Key <= version && OrdinalOf(row.Key) == ordinal && !table.Rows.ContainsKey(row.Value)) is { Value: { } lost })
        {
            Break($"{lost} was written and is not in version {version}");
        }

        if (_inherited.GetValueOrDefault(ordinal)?.FirstOrDefault(key => !table.Rows.ContainsKey(key)) is { } forgotten)
        {
            Break($"{forgotten} was seen by a member that lived on, and is not in version {version}");
        }

        Highest = Math.Max(Highest, version);
    }

    public void Note(string what) => _order.Add(what);

    public void Break(string rule) => Violation ??= $"{rule}; before that: {string.Join("; ", _order)}";

    /// <summary>Each successor jumps over more versions than any of these worlds comes to.</summary>
    private static int OrdinalOf(int version) => version / TableState.SuccessorJump;
}
