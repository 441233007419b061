using Gossip.Caching;

namespace Gossip.World;

/// <summary>Knows which nodes the faults have struck, and so where the cache's promises end: with all copies, the majority, or an allowed tie.</summary>
internal sealed class Casualties(NodeWorld world, bool allowsStaleValues)
{
    /// <summary>How long a node may still be expelled after its fault, and how long two halves need to meet.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(5);

    private readonly Dictionary<NodeProcess, TimeSpan> _strickenUntil = [], _awayUntil = [];
    private readonly TimeSpan[] _lostAt = new TimeSpan[PartitionTable.Size];
    private readonly List<(NodeProcess One, NodeProcess Other, TimeSpan End)> _cutLinks = [];
    private readonly HashSet<NodeInstance> _endedUnseen = [];
    private TimeSpan _splitUntil;

    public bool AllowsStaleValues => allowsStaleValues;

    private IEnumerable<PartitionTable> Tables => world.Processes.Where(static process => process.IsRunning)
        .Select(static process => process.Get<CacheNode>().Manager.Link?.Table).OfType<PartitionTable>().DistinctBy(static table => table.Id);

    public void Strike(NodeProcess process, double seconds)
    {
        var end = world.Time.Now + TimeSpan.FromSeconds(seconds) + Aftermath;
        _strickenUntil[process] = end;
        _awayUntil[process] = seconds >= 1 ? end : _awayUntil.GetValueOrDefault(process); // a copy lives through a shorter fault
        Observe();
    }

    /// <summary>Records a cut. It is an even split if it parts the members in halves, with or without those of nodes that are ending.</summary>
    public void CutOff(List<NodeProcess> side, double seconds)
    {
        side.ForEach(process => Strike(process, seconds));
        var (others, end) = (world.Processes.FindAll(process => process.IsRunning && !side.Contains(process)), _strickenUntil[side[0]]);
        if (end > _splitUntil
            && Tables.Any(table => CountMembers(table, side) is var near && CountMembers(table, others) <= near && 2 * near <= table.Members.Length))
        {
            _splitUntil = end;
        }

        static int CountMembers(PartitionTable table, List<NodeProcess> processes) =>
            processes.Count(process => table.Members.Any(member => member.Node == process.Node.Instance));
    }

    /// <summary>Records a crash. If another fault is under way, the other nodes cannot know what the process did last.</summary>
    public void Crash(NodeProcess process, double seconds)
    {
        var now = world.Time.Now;
        var isAnyAway = _awayUntil.Any(away => away.Value >= now && !away.Key.HasCrashed);
        if (isAnyAway || _cutLinks.Exists(link => link.End + Aftermath >= now))
        {
            _endedUnseen.Add(process.Node.Instance);
        }

        Strike(process, seconds);
    }

    public void CutLink(NodeProcess one, NodeProcess other, double seconds) => _cutLinks.Add((one, other, world.Time.Now + TimeSpan.FromSeconds(seconds)));

    public bool IsStricken(NodeProcess process, TimeSpan since) => process.HasCrashed || _strickenUntil.GetValueOrDefault(process) >= since;

    public bool WasSplit(TimeSpan since) => allowsStaleValues && _splitUntil >= since;

    public bool MayHaveLost(string key, TimeSpan since) =>
        _lostAt[CacheKeyPrefixes.PartitionOf(CacheKeyPrefixes.Key(CacheKeyPrefixes.Distributed, key))] >= since;

    public void Observe()
    {
        var now = world.Time.Now;
        var stricken = _strickenUntil.Keys.Where(process => IsStricken(process, now)).ToDictionary(static process => process.Node.Instance);
        foreach (var table in Tables)
        {
            var members = table.Where(
                member => stricken.TryGetValue(member.Node, out var process) && (process.HasCrashed || _awayUntil.GetValueOrDefault(process) >= now));
            var isOutvoted = 2 * PartitionTable.CountOf(members) > table.Members.Length && table.In(members).Any(member => !stricken[member.Node].HasCrashed);
            var mayHaveGoneOnAndEnded = 2 * PartitionTable.CountOf(members) >= table.Members.Length
                && table.In(members).Any(member => _endedUnseen.Contains(member.Node));
            if (members != 0)
            {
                MarkLost(now, i => isOutvoted || mayHaveGoneOnAndEnded || AreAllCopiesAway(table, i, members));
            }

            ObserveTieOfTwo(table);
        }
    }

    /// <summary>The last two members cannot reach each other. Each then lacks the entries of which it has no copy.</summary>
    private void ObserveTieOfTwo(PartitionTable table)
    {
        foreach (var (one, other, end) in _cutLinks.Where(link => link.End > world.Time.Now))
        {
            var running = table.Where(member => world.Processes.Exists(process => process.IsRunning && process.Node.Instance == member.Node));
            var pair = table.Where(member => member.Node == one.Node.Instance || member.Node == other.Node.Instance);
            if (running == pair && PartitionTable.CountOf(pair) == 2)
            {
                _splitUntil = Later(_splitUntil, end + Aftermath);
                MarkLost(end, i => (table.Partitions[i].Sources & pair) != pair);
            }
        }
    }

    /// <summary>While a partition has no reader, a healthy writer that has not finished copying it cannot save its entries.</summary>
    private bool AreAllCopiesAway(PartitionTable table, int index, ulong away)
    {
        var partition = table.Partitions[index];
        var copies = partition.Sources;
        if (partition.Readers == 0)
        {
            var copying = world.Processes.FindAll(process => process.IsRunning && !process.Get<CacheNode>().Entries.IsComplete(index));
            var incomplete = table.Where(member => copying.Exists(process => process.Node.Instance == member.Node));
            copies &= away | ~incomplete;
        }

        return copies != 0 && (copies & ~away) == 0;
    }

    private void MarkLost(TimeSpan time, Predicate<int> isLost)
    {
        for (var i = 0; i < _lostAt.Length; i++)
        {
            if (isLost(i))
            {
                _lostAt[i] = Later(_lostAt[i], time);
            }
        }
    }

    private static TimeSpan Later(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
