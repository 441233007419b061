using System.Collections.Immutable;
using System.Globalization;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Simulation.Registers;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos.Worlds;

/// <summary>How the nodes of a world are configured.</summary>
internal enum FoundingAdvice
{
    /// <summary>Each bootstrap node names all others, and further nodes name all bootstrap nodes.</summary>
    TheOthers,

    /// <summary>Each node names some of the others, drawn at random, so that lists differ.</summary>
    SomeOthers,

    /// <summary>All nodes have the same list of bootstrap nodes.</summary>
    OneList,

    /// <summary>All nodes know how many of them there are at first.</summary>
    Number,

    /// <summary>The nodes have no options, and thus no data directories, and share one machine. Only worlds that ask for it have it.</summary>
    NoOptions,
}

/// <summary>
/// The first minutes of a cluster with random faults: nodes start late, restart with and without their stores, and are cut off. There must never be
/// two first tables at the same time. Cases that docs/internals/agreement.md does not promise are left out: a majority of the bootstrap nodes never loses its
/// stores.
/// </summary>
internal sealed class BootstrapWorld
{
    private const int MostFounders = 4;
    private const int MostNodes = 6;
    private const double Slice = 0.05;
    private const double Peace = 60;
    private const double LongEnough = 8;
    private const double Hearing = 0.8;
    private const int Turns = 12;

    private readonly SeededRandom _random;
    private readonly PaxosEngines _cluster;
    private readonly BootstrapPlan[] _plans;
    private readonly bool[] _counts; // bootstrap nodes without data directories may all forget a table that others know, while they are cut off
    private readonly bool _isDurable;
    private readonly bool _hasEarlierNodes;
    private readonly Dictionary<Guid, Guid> _first = [];
    private readonly Dictionary<int, Guid> _kept = [];
    private readonly List<string> _order = [];
    private readonly int _nodes;

    /// <param name="seed">Determines the run.</param>
    /// <param name="bug">Changes the options of nodes, as a bug would. Default: none.</param>
    /// <param name="advice">How the nodes are configured. Default: at random.</param>
    private BootstrapWorld(ulong seed, Func<BootstrapPlan, BootstrapPlan>? bug, FoundingAdvice? advice)
    {
        _random = new SeededRandom(seed);
        Advice = advice ?? (FoundingAdvice)_random.Next((int)FoundingAdvice.NoOptions);

        // Below 1, a node has joined the others before it decides.
        _cluster = new PaxosEngines(seed) { Hearing = Advice == FoundingAdvice.NoOptions ? Hearing : 1 };
        _isDurable = Advice != FoundingAdvice.NoOptions && (Advice == FoundingAdvice.OneList || _random.Next(2) == 0);
        var founders = 2 + _random.Next(MostFounders - 1);
        _nodes = Advice == FoundingAdvice.SomeOthers || (_isDurable && Advice != FoundingAdvice.Number)
            ? founders + _random.Next(MostNodes - founders + 1)
            : founders;
        _hasEarlierNodes = _random.Next(4) == 0;
        _plans = Draw(founders);
        IsFounded = Advice is FoundingAdvice.OneList or FoundingAdvice.Number or FoundingAdvice.NoOptions || Agreed(_plans).Any();
        var agreed = Agreed(_plans).ToHashSet(StringComparer.Ordinal);
        _counts = [.. _plans.Select(plan => _isDurable || agreed.Count == 0 || agreed.Contains(string.Join(' ', plan.Nodes)))];
        _plans = [.. _plans.Select(plan => bug?.Invoke(plan) ?? plan)];
    }

    public FoundingAdvice Advice { get; }

    /// <summary>Whether the options of the nodes are enough for a table.</summary>
    public bool IsFounded { get; }

    /// <summary>The first violation, or null.</summary>
    public string? Violation { get; private set; }

    public int Forgotten { get; private set; }

    public int Cuts { get; private set; }

    private double Seconds => (_cluster.Now - Instant.Zero).TotalSeconds;

    /// <summary>All nodes know one table.</summary>
    private bool IsKnown =>
        Enumerable.Range(0, _nodes).Where(node => _counts[node]).Select(node => _cluster[node].Engine.HistoryId).Distinct().ToList() is [{ IsNone: false }];

    public static BootstrapWorld Play(ulong seed, Func<BootstrapPlan, BootstrapPlan>? bug = null, FoundingAdvice? advice = null)
    {
        var world = new BootstrapWorld(seed, bug, advice);
        world.Play();
        return world;
    }

    private BootstrapPlan[] Draw(int founders)
    {
        while (true)
        {
            int[][] groups = [.. Enumerable.Range(0, 3).Select(_ => Some(2 + _random.Next(2)))];
            BootstrapPlan[] plans = [.. Enumerable.Range(0, _nodes).Select(node => Advice switch
            {
                FoundingAdvice.TheOthers => Inferred(node, Enumerable.Range(0, founders).Where(other => other != node)),
                FoundingAdvice.SomeOthers => Inferred(node, groups.OrderBy(group => group.Contains(node) ? 0 : 1).First().Where(other => other != node)),
                FoundingAdvice.OneList => Listed(founders),
                FoundingAdvice.NoOptions => Plan(BootstrapMode.Developer),
                _ => Expected(founders),
            })];

            // Two groups whose nodes name only each other are two clusters.
            if (Advice != FoundingAdvice.SomeOthers || Agreed(plans).Distinct(StringComparer.Ordinal).Count() <= 1)
            {
                return plans;
            }
        }
    }

    /// <summary>The lists that all nodes on them name.</summary>
    private static IEnumerable<string> Agreed(BootstrapPlan[] plans) =>
        plans.Where(plan =>
            plan.Mode == BootstrapMode.Inferred
            && plans.Count(other => other.Mode == BootstrapMode.Inferred && other.Nodes.SequenceEqual(plan.Nodes)) == plan.Nodes.Length)
            .Select(plan => string.Join(' ', plan.Nodes));

    private int[] Some(int count)
    {
        var all = Enumerable.Range(0, _nodes).ToList();
        while (all.Count > count)
        {
            all.RemoveAt(_random.Next(all.Count));
        }

        return [.. all];
    }

    /// <summary>A node with seeds. In an earlier version it does not count itself as a bootstrap node.</summary>
    private BootstrapPlan Inferred(int node, IEnumerable<int> others)
    {
        var isEarlier = _hasEarlierNodes && _random.Next(3) == 0;
        return new BootstrapPlan(
            isEarlier ? BootstrapMode.Listed : BootstrapMode.Inferred, [.. (isEarlier ? others : others.Append(node)).Order().Select(Endpoint)]);
    }

    private void Play()
    {
        for (var turn = 0; turn < Turns && Violation is null; turn++)
        {
            Happen();
            Run(_random.Next(2) == 0 ? LongEnough : _random.NextDouble() * 2);
        }

        _cluster.Heal();
        foreach (var node in Enumerable.Range(0, _nodes).Where(node => !IsRunning(node)))
        {
            Start(node);
        }

        Say("peace");
        for (var end = Seconds + Peace; Seconds < end && Violation is null && !IsKnown;)
        {
            Run(1);
        }

        if (Violation is null && IsFounded && !IsKnown)
        {
            var nodes = Enumerable.Range(0, _nodes)
                .Select(node => $"{node} {_cluster[node].Engine.HistoryId} {_cluster[node].Engine.Diagnosis.DescribeUnavailability(_cluster.Now)}");
            Break($"not all know the table: {string.Join("; ", nodes)}");
        }
    }

    private void Happen()
    {
        var node = _random.Next(_nodes);
        switch (_random.Next(8))
        {
            case < 4:
                Start(node);
                break;
            case 4 when IsRunning(node):
                Say($"{node} stops");
                _cluster.Stop(node);
                break;
            case 5:
                _ = Cut();
                break;
            case 6:
                Array.ForEach(Cut(), Start); // they remember nothing, or each other, and the others may have a table
                break;
            default:
                Say("healed");
                _cluster.Heal();
                break;
        }
    }

    private int[] Cut()
    {
        int[] side = [.. Enumerable.Range(0, _nodes).Where(_ => _random.Next(2) == 0)];
        if (Advice == FoundingAdvice.NoOptions)
        {
            return side; // nothing cuts a machine in two
        }

        Say($"{string.Join(' ', side)} are cut off");
        _cluster.Heal();
        _cluster.Cut(side, [.. Enumerable.Range(0, _nodes).Except(side)]);
        Cuts++;
        return side;
    }

    private void Start(int node)
    {
        Say($"{node} starts");
        Forgotten += !_isDurable && _cluster.Members.ContainsKey(node) ? 1 : 0;
        _cluster.Start(node, _plans[node], _isDurable, at: Advice == FoundingAdvice.NoOptions ? DefaultEndpoint(node) : null);
    }

    private void Run(double seconds)
    {
        for (var end = Seconds + seconds; Seconds < end && Violation is null;)
        {
            _cluster.Run(Slice);
            Look();
        }
    }

    /// <summary>Checks that all nodes that run or have a disk know the same first table, or none.</summary>
    private void Look()
    {
        foreach (var (node, member) in _cluster.Members)
        {
            var historyId = member.Engine.HistoryId;
            if (!historyId.IsNone)
            {
                var first = historyId.Parent == Guid.Empty ? historyId.Incarnation : _first.GetValueOrDefault(historyId.Parent, historyId.Parent);
                _first[historyId.Incarnation] = first;
                if (_kept.GetValueOrDefault(node) != first)
                {
                    Say($"{node} knows {historyId}");
                }

                _kept[node] = first;
            }
            else if (!_isDurable)
            {
                _kept.Remove(node);
            }
        }

        var known = _kept.Where(kept => _counts[kept.Key] && (_isDurable || IsRunning(kept.Key))).Select(kept => kept.Value).Distinct().Count();
        if (known > 1)
        {
            Break("two first tables are known");
        }
    }

    private bool IsRunning(int node) => _cluster.Members.GetValueOrDefault(node)?.IsUp == true;

    private void Say(string what) => _order.Add(string.Create(CultureInfo.InvariantCulture, $"{Seconds - 3600:F1} {what}"));

    private void Break(string rule) =>
        Violation ??=
            $"{rule} ({Advice}, {(_isDurable ? "on disk" : "in memory")}, "
            + $"{string.Join(" / ", _plans.Select(plan => string.Join(' ', plan.Nodes.Select(founder => founder.Port % 10))))}); before that: "
            + $"{string.Join("; ", _order)}";
}
