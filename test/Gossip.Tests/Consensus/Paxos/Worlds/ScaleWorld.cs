using System.Globalization;
using System.Text;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Simulation.Registers;
using Gossip.Tables;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Tests.Paxos.Worlds;

/// <summary>
/// A cluster with random orderly stops and starts: scaled up and down, restarted one by one, or stopped as a whole. While one node runs, the table is
/// available. After a stop of all nodes with data directories, it is available when all have returned.
/// </summary>
internal sealed class ScaleWorld
{
    private const double Slice = 0.05;
    private const int Turns = 16;

    /// <summary>The longest time without a majority while voters change. Nodes that left are not waited for.</summary>
    private const double Patience = 10;

    private readonly SeededRandom _random;
    private readonly PaxosEngines _cluster;
    private readonly BootstrapPlan _plan;
    private readonly bool _isDurable;
    private readonly bool _asksFirst;
    private readonly int _nodes;
    private readonly List<string> _keys = [];
    private readonly List<string> _order = [];
    private Guid _table;
    private int _rows;

    private ScaleWorld(ulong seed, int nodes, bool isDurable, bool asksFirst)
    {
        _random = new SeededRandom(seed);
        _cluster = new PaxosEngines(seed) { Hearing = 0.5 };
        (_nodes, _isDurable, _asksFirst) = (nodes, isDurable, asksFirst);
        var founders = Math.Min(nodes, 3);
        _plan = _random.Next(2) == 0 ? Listed(founders) : Expected(founders);
    }

    /// <summary>The first violation, or null.</summary>
    public string? Violation { get; private set; }

    public int Stops { get; private set; }

    public int StopsOfAll { get; private set; }

    public int Epochs { get; private set; }

    /// <summary>The seconds that each shutdown took.</summary>
    public IEnumerable<double> ShutdownSeconds => _cluster.Shutdowns.Select(shutdown => shutdown.Seconds);

    public int FailedChanges => _cluster.FailedChanges;

    private double Seconds => (_cluster.Now - Instant.Zero).TotalSeconds;

    private List<int> Running =>
        [.. _cluster.Members.Values.Where(member => member.IsUp && member.LeavesAt == Instant.Never).Select(member => member.Node)];

    /// <param name="seed">Determines the run.</param>
    /// <param name="nodes">The number of nodes.</param>
    /// <param name="isDurable">Whether the nodes have data directories.</param>
    /// <param name="asksFirst">Whether nodes ask their engine before they stop. False injects a bug.</param>
    public static ScaleWorld Play(ulong seed, int nodes, bool isDurable, bool asksFirst = true)
    {
        var world = new ScaleWorld(seed, nodes, isDurable, asksFirst);
        world.Play();
        return world;
    }

    private void Play()
    {
        foreach (var node in Enumerable.Range(0, Math.Min(_nodes, 3)))
        {
            Start(node);
        }

        Demand("after the founding", 20);
        for (var turn = 0; turn < Turns && Violation is null; turn++)
        {
            List<int> away = [.. Enumerable.Range(0, _nodes).Except(_cluster.Members.Values.Where(member => member.IsUp).Select(member => member.Node))];
            if (away.Count > 0 && _random.Next(2) == 0)
            {
                Each(Some(away), Start);
            }
            else if (_isDurable && _random.Next(6) == 0)
            {
                StopAll();
            }
            else if (Some(Running) is var leaving && leaving.Count < Running.Count)
            {
                Each(leaving, Stop);
            }

            Demand("while a node stays", Patience);
            Run(_random.Next(3) == 0 ? _random.Next(100) : _random.NextDouble() * 3);
        }
    }

    /// <summary>They stop in any order, and start in any other.</summary>
    private void StopAll()
    {
        StopsOfAll++;
        Each(Shuffled(Running), Stop);
        while (_cluster.Members.Values.Any(member => member.IsUp))
        {
            Run(Slice);
        }

        Run(_random.NextDouble() * 100);
        var apart = _random.Next(2) * 1.5;
        Each(Shuffled([.. _cluster.Members.Keys]), node =>
        {
            Start(node);
            _cluster.Meet(node, _random.NextDouble() * apart);
        });
        if (_random.Next(2) == 0)
        {
            Each(Some(Running).Skip(1), Stop); // at once, as when the cluster is scaled down with the restart
        }
    }

    /// <summary>At once, in short order, or each when the one before may be done.</summary>
    private void Each(IEnumerable<int> nodes, Action<int> what)
    {
        var pause = _random.Next(4) switch
        {
            0 => 0,
            1 => 0.05,
            2 => 1,
            _ => 15,
        };
        foreach (var node in nodes)
        {
            what(node);
            Run(_random.NextDouble() * pause);
        }
    }

    private void Start(int node)
    {
        Say($"{node} starts");
        _cluster.Start(node, _plan, _isDurable);
    }

    private void Stop(int node)
    {
        Say($"{node} stops");
        Stops++;
        if (_asksFirst)
        {
            _cluster.Leave(node);
        }
        else
        {
            _cluster.Stop(node, PeerPresence.Left);
        }
    }

    /// <summary>The table takes a row, and has all that it took before.</summary>
    private void Demand(string when, double seconds)
    {
        for (var end = Seconds + seconds; Violation is null;)
        {
            var node = Running[_random.Next(Running.Count)];
            if (_cluster.Read(node, 1) is { } table)
            {
                if (_keys.Find(key => !table.Rows.ContainsKey(key)) is { } lost)
                {
                    Break($"{lost} is lost");
                }

                var key = $"{++_rows}";
                var result =
                    _cluster.Change(node, TableFormat.Encode(new InsertRow(table.Version, key, Encoding.UTF8.GetBytes(key), IsTerminal: false, Floor: 0)), 2);
                if (result.Status == ClientStatus.Done)
                {
                    _keys.Add(key);
                    Look();
                    return;
                }
            }

            Look();
            if (Seconds > end)
            {
                var members = _cluster.Members.Values.Select(member =>
                    $"{member.Node} {(member.IsUp ? member.LeavesAt < Instant.Never ? "leaving" : "up" : "down")} "
                    + $"{member.Engine.Configuration}, {member.Engine.Diagnosis.DescribeUnavailability(_cluster.Now)}");
                Break($"no table {when}: {string.Join("; ", members)}");
            }
        }
    }

    private void Run(double seconds)
    {
        for (var end = Seconds + seconds; Seconds < end;)
        {
            _cluster.Run(Slice);
            Look();
        }
    }

    private void Look()
    {
        foreach (var member in _cluster.Members.Values)
        {
            var historyId = member.Engine.HistoryId;
            if (historyId.IsNone || !member.IsUp)
            {
                continue;
            }

            _table = _table == Guid.Empty ? historyId.Incarnation : _table;
            Epochs = Math.Max(Epochs, (int)(member.Engine.Configuration?.Epoch ?? 0));
            if (historyId.Incarnation != _table)
            {
                Break($"{member.Node} has another table");
            }
        }
    }

    private List<int> Some(List<int> of) => Shuffled(of)[.._random.Next(of.Count + 1)];

    private List<int> Shuffled(List<int> nodes) => [.. nodes.OrderBy(_ => _random.NextUInt64())];

    private void Say(string what) => _order.Add(string.Create(CultureInfo.InvariantCulture, $"{Seconds - 3600:F2} {what}"));

    private void Break(string rule) => Violation ??= $"{rule} (at {Seconds - 3600:F1}, {_plan.Mode.Quorum}); before that: {string.Join("; ", _order)}";
}
