namespace Gossip.Simulation.Messages;

/// <summary>The result of one seed.</summary>
internal sealed record MessagingResult(ulong Seed, HappeningCounts Counts, ulong Hash, long Events, ViolationException? Violation);

/// <summary>
/// One seed. The users of whole nodes are active while connections break, partitions occur and processes crash. Then follows a calm, in which all
/// sends and streams must end.
/// </summary>
internal sealed class MessagingRun
{
    public const string Progress = "progress";
    public const string Bounds = "bounds";
    private const int MinProcesses = 3;
    private const int MaxProcesses = 6;
    private const int Partitions = 4;
    private const int Crashes = 4;

    private static readonly TimeSpan Chaos = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LongestPeace = TimeSpan.FromMilliseconds(700);
    private static readonly TimeSpan LongestPartition = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestAbsence = TimeSpan.FromSeconds(4);

    private readonly NodeWorld _world;
    private readonly Deliveries _deliveries;
    private readonly Uploads _uploads;
    private readonly Receivers _receivers;
    private readonly Senders _senders;
    private readonly List<GossipNode> _lives = [];
    private readonly bool _hasWall;
    private bool _isCalm;

    private MessagingRun(ulong seed, Plant? plant)
    {
        _world = new NodeWorld(seed, MinProcesses + (int)(seed % (MaxProcesses - MinProcesses + 1)), plant)
        {
            Messaging = new MessagingOptions { HandlerConcurrency = 4, HandlerQueue = 24, MaxPending = 200 },
        };
        _hasWall = _world.Random.Next(3) == 0;
        _deliveries = new Deliveries(() => _world.Time.Now);
        _uploads = new Uploads(_world, _deliveries);
        _receivers = new Receivers(_world, _deliveries, _uploads);
        _senders = new Senders(_world, _deliveries, _uploads);
        _world.Happened += Check;
    }

    public static async Task<MessagingResult> PlayAsync(ulong seed, Plant? plant = null)
    {
        var run = new MessagingRun(seed, plant);
        ViolationException? violation = null;
        try
        {
            await run.PlayAsync().ConfigureAwait(false);
        }
        catch (ViolationException e)
        {
            violation = e;
        }
        catch (Exception e) // any exception of a node is a violation, and is reported with the seed
        {
            violation = new ViolationException(ScenarioRun.NoException, e.ToString());
        }

        await run.EndAsync().ConfigureAwait(false);
        return new MessagingResult(seed, run._world.Counts, run._world.Trace.Value, run._world.Events, violation);
    }

    private async Task PlayAsync()
    {
        foreach (var process in _world.Processes)
        {
            Start(process);
        }

        await DemandAsync(() => _world.Processes.All(SeesAll), "the nodes do not find each other").ConfigureAwait(false);
        BuildWall();
        Disturb();
        PlanPartitions();
        PlanCrashes();
        await _world.RunAsync(Chaos).ConfigureAwait(false);

        _isCalm = true;
        _world.Network.Heal();
        foreach (var process in _world.Processes.Where(static process => process.Node is null))
        {
            Start(process);
        }

        await DemandAsync(() => _world.Processes.All(SeesAll), "the nodes do not find each other again").ConfigureAwait(false);
        await DemandAsync(() => _deliveries.Unfinished == 0, "sends do not end").ConfigureAwait(false);
        await DemandAsync(() => _uploads.Open == 0, "streams do not end").ConfigureAwait(false);
        var last = Task.WhenAll(_world.Processes.Select(process => _senders.ReachAllAsync(process.Node!)));
        await DemandAsync(() => last.IsCompleted, "in the calm a message does not reach all nodes").ConfigureAwait(false);
        await last.ConfigureAwait(false);
        await DemandAsync(() => _world.Processes.All(process => IsEmpty(process.Node!)), "the nodes do not release all messages and streams").ConfigureAwait(false);
    }

    /// <summary>Stops all nodes, so that the next run can start in the same process.</summary>
    private async Task EndAsync()
    {
        _world.Happened -= Check;
        foreach (var life in _lives)
        {
            _world.Counts.Count(Happening.Retry, life.Messages.Service.Counters.Retries);
            _world.Counts.Count(Happening.Duplicate, life.Messages.Service.Counters.Duplicates);
            _world.Counts.Count(Happening.Relayed, life.Messages.Service.Counters.Relayed);
        }

        foreach (var process in _world.Processes)
        {
            process.Crash();
        }

        await _world.RunAsync(Patience, () => _world.Processes.All(static process => process.Ending.IsCompleted)).ConfigureAwait(false);
    }

    private void Start(NodeProcess process)
    {
        process.Start(_receivers.AddTo);
        _lives.Add(process.Node!);
        _ = LiveAsync(process, process.Node!);
    }

    private async Task LiveAsync(NodeProcess process, GossipNode node)
    {
        while (process.Node == node && node.State != GossipNodeState.Running)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), _world.Time).ConfigureAwait(false);
        }

        if (process.Node == node)
        {
            _ = _receivers.SubscribeAsync(node);
            await _senders.LiveAsync(node, () => !_isCalm).ConfigureAwait(false);
        }
    }

    private bool SeesAll(NodeProcess process) =>
        process.IsRunning && process.Node!.View.Members.Count(static member => member.State == MemberState.Alive) == _world.Processes.Count
        && _world.Processes.All(other => other.IsRunning && process.Node.View.Find(other.Node!.Id)?.Instance == other.Node.Instance);

    private static bool IsEmpty(GossipNode node) =>
        node.Messages.Service.InFlight == 0 && node.Messages.Service.RunningHandlers == 0 && node.Messages.Service.PartBytes == 0 && node.Streams.Service.TrackedEntryCount == 0;

    private async Task DemandAsync(Func<bool> condition, string problem)
    {
        if (!await _world.RunAsync(Patience, condition).ConfigureAwait(false))
        {
            throw new ViolationException(Progress, $"{problem} within {Patience.TotalSeconds} s");
        }
    }

    private void Check()
    {
        _deliveries.DemandOutcomes();
        if (_deliveries.Violation is { } violation)
        {
            throw violation;
        }

        foreach (var process in _world.Processes)
        {
            if (process.Node is { } node && (node.Messages.Service.RunningHandlers > 2 * _world.Messaging.HandlerConcurrency || node.Messages.Service.PartBytes > _world.Messaging.HandlerBytes))
            {
                throw new ViolationException(Bounds, $"node {process.Index} runs {node.Messages.Service.RunningHandlers} handlers, and keeps {node.Messages.Service.PartBytes} bytes of parts");
            }
        }
    }

    /// <summary>In some worlds two nodes cannot connect to each other, and a third one relays their messages.</summary>
    private void BuildWall()
    {
        if (_hasWall)
        {
            _world.Network.Wall(0, 1);
            _world.Network.Wall(1, 0);
        }
    }

    private void Disturb()
    {
        if (!_isCalm)
        {
            _world.Network.BreakOne();
            _world.Time.After(_world.Between(TimeSpan.Zero, LongestPeace), Disturb);
        }
    }

    private void PlanPartitions()
    {
        for (var i = 0; i < Partitions; i++)
        {
            _world.Time.After(_world.Between(TimeSpan.Zero, Chaos), () =>
            {
                _world.Counts.Count(Happening.Partition);
                var isOneWay = _world.Random.Next(3) == 0;
                var side = _world.Processes.Where(_ => _world.Random.Next(2) == 0).ToArray();
                foreach (var near in side)
                {
                    foreach (var far in _world.Processes.Except(side))
                    {
                        _world.Network.Cut(near.Index, far.Index);
                        if (!isOneWay)
                        {
                            _world.Network.Cut(far.Index, near.Index);
                        }
                    }
                }

                _world.Time.After(_world.Between(TimeSpan.Zero, LongestPartition), _world.Network.Heal);
            });
        }
    }

    private void PlanCrashes()
    {
        for (var i = 0; i < Crashes; i++)
        {
            _world.Time.After(_world.Between(TimeSpan.Zero, Chaos), () =>
            {
                var victim = _world.Pick(_world.Processes);
                if (victim.Node is null || _isCalm)
                {
                    return;
                }

                _world.Counts.Count(Happening.Crash);
                victim.Crash();
                var absence = _world.Random.Next(3) == 0 ? TimeSpan.Zero : LongestAbsence; // some return before any node suspects them
                _world.Time.After(_world.Between(TimeSpan.Zero, absence), () =>
                {
                    if (victim.Node is null)
                    {
                        _world.Counts.Count(Happening.Restart);
                        Start(victim);
                    }
                });
            });
        }
    }
}
