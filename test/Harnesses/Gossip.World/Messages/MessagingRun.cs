using Gossip.Simulation.Messages;

namespace Gossip.World;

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

    /// <summary>The lowest number of seeds with which all expected faults must have happened.</summary>
    private const int SeedsForChance = 6;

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
    private readonly NodeProcess[] _processes;
    private readonly MessagingOptions _options = new() { HandlerConcurrency = 4, HandlerQueue = 24, MaxPending = 200 };
    private readonly bool _hasWall;
    private bool _isCalm;

    private MessagingRun(NodeWorld world)
    {
        (_world, _processes) = (world, new NodeProcess[MinProcesses + (int)(world.Seed % (MaxProcesses - MinProcesses + 1))]);
        _hasWall = _world.Random.Next(3) == 0;
        _deliveries = new Deliveries(() => _world.Time.Now);
        _uploads = new Uploads(_world, _deliveries);
        _receivers = new Receivers(_world, _deliveries, _uploads);
        _senders = new Senders(_world, _deliveries, _uploads);
        _world.Happened += Check;
    }

    public static Task PlayAsync(NodeWorld world, PacketBug? bug)
    {
        world.Network.Rewrite = bug is null ? null : bug.Rewrite;
        return new MessagingRun(world).PlayAsync();
    }

    public static string? CheckVariety(int seeds, HappeningCounts counts) => seeds >= SeedsForChance && counts.Missing().ToList() is { Count: > 0 } missing
        ? $"messages: the whole campaign had no {string.Join(", no ", missing)}, and so proves little"
        : null;

    private async Task PlayAsync()
    {
        for (var machine = 0; machine < _processes.Length; machine++)
        {
            Start(machine);
        }

        await DemandAsync(() => _processes.All(SeesAll), "the nodes do not find each other").ConfigureAwait(false);
        BuildWall();
        Disturb();
        PlanPartitions();
        PlanCrashes();
        await Task.Delay(Chaos, _world.Time).ConfigureAwait(false);

        _isCalm = true;
        _world.Network.Heal();
        foreach (var process in _processes.Where(static process => process.HasCrashed))
        {
            Start(process.Machine);
        }

        await DemandAsync(() => _processes.All(SeesAll), "the nodes do not find each other again").ConfigureAwait(false);
        await DemandAsync(() => _deliveries.Unfinished == 0, "sends do not end").ConfigureAwait(false);
        await DemandAsync(() => _uploads.Open == 0, "streams do not end").ConfigureAwait(false);
        var last = Task.WhenAll(_processes.Select(process => _senders.ReachAllAsync(process.Node)));
        await DemandAsync(() => last.IsCompleted, "in the calm a message does not reach all nodes").ConfigureAwait(false);
        await last.ConfigureAwait(false);
        await DemandAsync(() => _processes.All(process => IsEmpty(process.Node)), "the nodes do not release all messages and streams").ConfigureAwait(false);
        foreach (var life in _world.Processes.Select(static process => process.Node))
        {
            _world.Counts.Count(Happening.Retry, life.Messages.Service.Counters.Retries.Value);
            _world.Counts.Count(Happening.Duplicate, life.Messages.Service.Counters.Duplicates.Value);
            _world.Counts.Count(Happening.Relayed, life.Messages.Service.Counters.Relayed.Value);
        }
    }

    /// <summary>The nodes have no key and no datagrams, so that an injected bug can change all their packets.</summary>
    private void Start(int machine)
    {
        var process = _processes[machine] = new NodeProcess(_world, machine, null, options =>
        {
            (options.Profile, options.TcpOnly, options.AllowPlaintext, options.Messaging, options.Table) = (GossipProfile.Local, true, true, _options, null);
            foreach (var seed in Enumerable.Range(0, _processes.Length).Where(seed => seed != machine))
            {
                options.Seeds.Add($"{_world.Network.AddressOf(seed)}");
            }
        });
        _receivers.AddTo(process.Node);
        _ = LiveAsync(process, process.Node);
    }

    private async Task LiveAsync(NodeProcess process, GossipNode node)
    {
        while (!process.HasCrashed && node.State != GossipNodeState.Running)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), _world.Time).ConfigureAwait(false);
        }

        if (!process.HasCrashed)
        {
            _ = _receivers.SubscribeAsync(node);
            await _senders.LiveAsync(node, () => !_isCalm).ConfigureAwait(false);
        }
    }

    private bool SeesAll(NodeProcess process) =>
        process.IsRunning && process.Node.View.Members.Count(static member => member.State == MemberState.Alive) == _processes.Length
        && _processes.All(other => other.IsRunning && process.Node.View.Find(other.Node.Id)?.Instance == other.Node.Instance);

    private static bool IsEmpty(GossipNode node) =>
        node.Messages.Service.InFlight == 0 && node.Messages.Service.RunningHandlers == 0
        && node.Messages.Service.PartBytes == 0 && node.Streams.Service.TrackedEntryCount == 0;

    private async Task DemandAsync(Func<bool> condition, string problem)
    {
        if (!await _world.UntilAsync(Patience.TotalSeconds, condition).ConfigureAwait(false))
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

        foreach (var process in _processes)
        {
            if (process is { HasCrashed: false, Node: var node }
                && (node.Messages.Service.RunningHandlers > 2 * _options.HandlerConcurrency || node.Messages.Service.PartBytes > _options.HandlerBytes))
            {
                throw new ViolationException(
                    Bounds,
                    $"node {process.Machine} runs {node.Messages.Service.RunningHandlers} handlers, "
                    + $"and keeps {node.Messages.Service.PartBytes} bytes of parts");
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
                var side = _processes.Where(_ => _world.Random.Next(2) == 0).ToArray();
                foreach (var near in side)
                {
                    foreach (var far in _processes.Except(side))
                    {
                        _world.Network.Cut(near.Machine, far.Machine);
                        if (!isOneWay)
                        {
                            _world.Network.Cut(far.Machine, near.Machine);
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
                var victim = _world.Pick(_processes);
                if (victim.HasCrashed || _isCalm)
                {
                    return;
                }

                _world.Counts.Count(Happening.Crash);
                victim.Crash();
                var absence = _world.Random.Next(3) == 0 ? TimeSpan.Zero : LongestAbsence; // some return before any node suspects them
                _world.Time.After(_world.Between(TimeSpan.Zero, absence), () =>
                {
                    if (_processes[victim.Machine] == victim)
                    {
                        _world.Counts.Count(Happening.Restart);
                        Start(victim.Machine);
                    }
                });
            });
        }
    }
}
