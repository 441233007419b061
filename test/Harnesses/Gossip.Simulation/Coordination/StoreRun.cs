using System.Collections.Immutable;
using Gossip.Coordination;
using Gossip.Simulation.Registers;

namespace Gossip.Simulation.Coordination;

/// <summary>
/// Runs one seed of the store. Users of several nodes write to a few entries with conditions, while nodes fail. One order of all operations has to
/// explain every answer.
/// </summary>
internal sealed class StoreRun
{
    public const string Linearizability = "linearizability";

    /// <summary>The number of operations, which still allows an exact check.</summary>
    private const int MostOperations = 60;

    private static readonly string[] Keys = ["a", "b"];
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly CoordinationWorld _world;
    private readonly List<StoreOperation> _history = [];

    private StoreRun(CoordinationSetup setup, CoordinationBug? bug) => _world = new CoordinationWorld(setup, bug);

    public static IReadOnlyList<StoreOperation> Play(CoordinationSetup setup, out ViolationException? violation, CoordinationBug? bug = null)
    {
        var run = new StoreRun(setup with { Users = 0, Loss = 0.1 }, bug);
        violation = run.Play(new StoreFaults(run._world).Begin);
        return run._history;
    }

    /// <summary>Runs a seed in which some or all machines lose their power while they write to slow disks.</summary>
    /// <returns>The fates of the interrupted writes.</returns>
    public static IReadOnlyList<WriteFate> PlayPowerFailures(CoordinationSetup setup, out ViolationException? violation, CoordinationBug? bug = null)
    {
        var run = new StoreRun(setup with { Users = 0, Loss = 0, IsDurable = true }, bug);
        run._world.SlowFlush = TimeSpan.FromMilliseconds(30);
        violation = run.Play(run.PlanPowerFailure);
        return run._world.InterruptedWrites;
    }

    private void PlanPowerFailure() => _world.After(_world.Between(0.5, 1.5), FailPowerAtWrite);

    private void FailPowerAtWrite()
    {
        if (!_world.Nodes.Exists(static node => node.Disk.IsWriting))
        {
            _world.After(TimeSpan.FromMilliseconds(10), FailPowerAtWrite);
            return;
        }

        var isGeneral = _world.Chance(0.5);
        foreach (var node in _world.Nodes.Where(node => node.IsUp && (isGeneral || _world.Chance(0.4))))
        {
            node.Kill();
            _world.After(_world.Between(0.05, 0.4), () =>
            {
                node.Start();
                Think(node, known: null);
            });
        }

        _world.After(Patience, PlanPowerFailure);
    }

    private ViolationException? Play(Action beginFaults)
    {
        _world.Start();
        _world.Run(TimeSpan.FromMinutes(1), () => _world.Nodes.TrueForAll(static node => !node.Engine.HistoryId.IsNone));
        var start = AwaitFirstState();
        beginFaults();
        foreach (var node in _world.Nodes)
        {
            Think(node, known: null);
        }

        _world.Run(TimeSpan.FromMinutes(3), () => _history.Count >= MostOperations);
        _world.Run(Patience * 2); // calls that are under way end
        return LinearizationSearch<CoordinationState>.IsLinearizable(_history, start, static state => (state with { IsLarge = false }).Save())
            ? null
            : new ViolationException(Linearizability, string.Join(Environment.NewLine, _history));
    }

    /// <summary>The coordinator gives a new store its first version when it makes it large.</summary>
    private CoordinationState AwaitFirstState()
    {
        _world.Nodes[0].Write(new WriteStore([], []), Patience, static _ => { }); // changes nothing, but needs a coordinator
        _world.Run(TimeSpan.FromMinutes(1), () => FindLarge() is not null);
        return FindLarge() is { Store.Bytes: 0 } first ? first : throw new ViolationException(Linearizability, "the new store is not large and empty");

        CoordinationState? FindLarge() =>
            _world.Nodes.Select(node => _world.Bug.StateOf(node.Engine.Known?.State)).FirstOrDefault(static state => state is { IsLarge: true });
    }

    private void Think(CoordinationNode node, StoreQueryResult? known) => _world.After(_world.Between(0, 0.3), () => node.Receive(() => Act(node, known)));

    private void Act(CoordinationNode node, StoreQueryResult? known)
    {
        if (_history.Count >= MostOperations)
        {
            return;
        }

        var write = _world.Chance(0.3) ? null : Draw(known);
        var question = _world.Random.Next(5) switch
        {
            0 => new StoreQuery(ReadKind.Entry, Keys[0]),
            1 => new StoreQuery(ReadKind.Changes, Keys[1]) { Number = known?.Version ?? 0 },
            _ => new StoreQuery(ReadKind.Entries),
        };
        var operation = new StoreOperation(_world.Now, write, question);
        _history.Add(operation);
        if (write is null)
        {
            node.Read(question, Patience, (answer, wasSent) =>
            {
                if (answer is not null)
                {
                    operation.End(_world.Now, answer, wasSent);
                }

                Think(node, question.Kind == ReadKind.Entries ? answer ?? known : known);
            });
        }
        else
        {
            node.Write(write, Patience, result =>
            {
                if (result is not null)
                {
                    operation.End(_world.Now, result);
                }

                Think(node, known);
            });
        }
    }

    private WriteStore Draw(StoreQueryResult? known)
    {
        ImmutableArray<StoreEdit> edits = [.. Keys.Where(_ => _world.Chance(0.6)).Select(Edit)];
        return new WriteStore([.. Keys.Where(_ => _world.Chance(0.5)).Select(Condition)], edits);

        StoreEdit Edit(string key) => _world.Random.Next(4) switch
        {
            0 => new DeleteEntry(key),
            1 => new AddToEntry(key, 1 + _world.Random.Next(9)),
            _ => new SetEntry(key, PayloadKind.Text, new[] { (byte)('0' + _world.Random.Next(10)) }),
        };

        StoreCondition Condition(string key) => _world.Random.Next(3) switch
        {
            0 => new StoreCondition(StoreConditionKind.Absent, key),
            1 => new StoreCondition(StoreConditionKind.Exists, key),
            _ => new StoreCondition(StoreConditionKind.Version, key, known?.Entries.FirstOrDefault(entry => entry.Key == key)?.Version ?? 0),
        };
    }
}

/// <summary>Voters reply before their records are durable.</summary>
internal sealed class EarlyReply : CoordinationBug
{
    public override bool WaitsForFlush => false;
}

/// <summary>Short faults, because a history that can be checked is short.</summary>
internal sealed class StoreFaults(CoordinationWorld world)
{
    public void Begin() => world.After(world.Between(0, 1), () =>
    {
        var leader = world.Nodes.Find(node => node is { IsPaused: false, Engine.IsLeading: true });
        var node = leader is not null && world.Chance(0.7) ? leader : world.Nodes[world.Random.Next(world.Nodes.Count)];
        var time = world.Between(0.05, 2);
        if (node.IsPaused)
        {
            Begin();
            return;
        }

        if (world.Chance(0.5))
        {
            node.Pause(sleeps: false);
            world.After(time, node.Resume);
        }
        else
        {
            world.Cut(node.Index, hears: world.Chance(0.5));
            world.After(time, () => world.Heal(node.Index));
        }

        Begin();
    });
}
