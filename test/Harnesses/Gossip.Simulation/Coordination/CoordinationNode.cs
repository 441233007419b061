using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Simulation.Registers;
using Gossip.Wire;

namespace Gossip.Simulation.Coordination;

/// <summary>A host in the world of locks, with its lease timers, its locks and their users.</summary>
internal sealed class CoordinationNode : EngineHost
{
    private const int BasePort = 1000;
    private const long FirstCall = 1L << 40;

    private readonly CoordinationWorld _world;
    private readonly CoordinationGossip _gossip;
    private readonly Dictionary<Ticket, Action<ClientResult>> _calls = [];
    private readonly Dictionary<Ticket, CoordinationChange> _changes = [];
    private LockOutbox _locks = new();
    private short _stores;
    private long _lastCall;
    private bool _isDraining;

    public CoordinationNode(CoordinationWorld world, int index, NodeClock clock)
        : base(world.Codec)
    {
        _world = world;
        _gossip = new CoordinationGossip(world, this);
        Index = index;
        Id = new NodeId(new UInt128(0, (ulong)index + 1));
        Address = NodeEndpoint.From(System.Net.IPAddress.Loopback, (ushort)(BasePort + index));
        Clock = clock;
        Disk = new CoordinationDisk(world, this);
    }

    public int Index { get; }

    public NodeId Id { get; }

    public NodeEndpoint Address { get; }

    public NodeClock Clock { get; }

    public bool IsAsleep { get; private set; }

    public override SimDisk Disk { get; }

    public ProcessTimers Timers { get; private set; } = null!;

    public LockStoreMaintenance Counts { get; private set; } = null!;

    public LockClient Agent { get; private set; } = null!;

    public List<LockUser> Users { get; } = [];

    /// <summary>The results of the node's requests, with their times.</summary>
    public List<(long At, LockUpdate News)> Updates { get; } = [];

    /// <summary>Whether the node waits for the answer to a renewal of its lease.</summary>
    public bool IsRenewing => _changes.Values.Any(static change => change is RenewLease);

    /// <summary>Whether the node considers a granted lock held at this moment.</summary>
    public bool IsLeaseValid => IsUp && Agent.Validity is { } term && term.GetRemaining(Clock.Now) > TimeSpan.Zero;

    protected override Instant Now => Clock.Now.Time;

    public void Start()
    {
        Life++;
        _locks = new LockOutbox();
        Counts = new LockStoreMaintenance(GetFloor);
        var leaseTime = !_world.Setup.HasMixedLeases ? _world.Setup.LeaseTime
            : _world.Chance(0.3) ? TimeSpan.FromSeconds(2)
            : _world.Between(2, _world.Setup.LeaseTime.TotalSeconds);
        Boot(CreateSetup());
        Agent = new LockClient(Self, $"node {Index}", leaseTime, _locks);
        Timers = new ProcessTimers(_world, this, Clock.ToWorld, OnTick);
        Call((engine, now) => engine.Start(now));
        Timers.Every(CoordinationGossip.Period, () => Call((engine, now) => engine.OnPeers(now, _gossip.Peers())));
        Users.Clear();
        for (var i = 0; i < _world.Setup.Users; i++)
        {
            Users.Add(new LockUser(_world, this));
            Users[i].Think();
        }
    }

    /// <summary>Ends the process. If it is paused, it first handles what has waited.</summary>
    public override void Kill()
    {
        Resume();
        base.Kill();
        _calls.Clear();
        _changes.Clear();
        _world.Locks.EndAll(this);
    }

    /// <summary>The connection to another node closed.</summary>
    public void Miss(CoordinationNode other) => Call((engine, now) => engine.OnUnreachable(now, other.Id));

    /// <summary>The next process start begins with an empty store.</summary>
    public void LoseStore()
    {
        _stores++;
        Disk.Erase();
    }

    /// <summary>Nothing of the process runs. When the machine sleeps, its steady clock stands still as well.</summary>
    public void Pause(bool sleeps)
    {
        if (!IsPaused)
        {
            Pause();
            IsAsleep = sleeps;
            if (sleeps)
            {
                Clock.Sleep();
            }
        }
    }

    /// <summary>Stands still for a time in each period, from now on.</summary>
    public void Stall(TimeSpan time, TimeSpan period)
    {
        _world.After(period, () => Stall(time, period));
        if (IsUp && !IsPaused)
        {
            Pause(sleeps: false);
            _world.After(time, Resume);
        }
    }

    public override void Resume()
    {
        if (IsAsleep)
        {
            Clock.Wake();
        }

        IsAsleep = false;
        base.Resume();
    }

    /// <summary>Uses the locks of the node.</summary>
    public void Use(Action<LockClient, Moment> use)
    {
        use(Agent, Clock.Now);
        Drain();
    }

    /// <summary>Submits an operation of a user.</summary>
    public void Write(CoordinationChange change, TimeSpan timeout, Action<CoordinationResult?> then) =>
        Change(change, timeout, result => then(ResultOf(result)));

    public void Change(CoordinationChange change, TimeSpan timeout, Action<ClientResult> then) =>
        Begin((engine, now, ticket) => engine.Change(now, ticket, OperationFormat.Encode(change), now + timeout), then);

    public void Read(TimeSpan timeout, Action<CoordinationState?> then) =>
        Begin((engine, now, ticket) => engine.Read(now, ticket, now + timeout), result => then(_world.Bug.StateOf(result.Value?.State)));

    /// <summary>Reads the first page of an answer. <paramref name="then"/> also learns whether a voter sent it.</summary>
    public void Read(StoreQuery question, TimeSpan timeout, Action<StoreQueryResult?, bool> then) => Begin(
        (engine, now, ticket) => engine.Read(now, ticket, now + timeout, question),
        result => then(
            result.Value is { } value ? question.Answer(_world.Bug.StateOf(value.State)!, value.HistoryId.Incarnation)
            : result.Status != ClientStatus.Done ? null
            : StoreQueryResult.TryRead(result.Result.Span, out var answer) ? answer
            : throw new ViolationException(PaxosCodec.Rule, "an answer cannot be read"),
            result.Value is null));

    /// <summary>Processes the outboxes until all are empty.</summary>
    public override void Drain()
    {
        if (_isDraining)
        {
            return;
        }

        _isDraining = true;
        while (Outbox.Requests.Count + Outbox.Replies.Count + Outbox.Proposals.Count + Outbox.Answers.Count + Outbox.Results.Count
            + _locks.Changes.Count + _locks.Updates.Count + Counts.Events.Count > 0)
        {
            CarryOut();
        }

        _isDraining = false;
        Outbox.Clear();
        Timers.TickBy(Instant.Min(Engine.NextDeadline, Agent.NextDeadline));
    }

    public override void OnProposal(Proposal proposal)
    {
        _world.OnProposal(proposal);
        if (_world.Bug.AnswersAlone(this, proposal.Change))
        {
            SendAnswer(
                new ProposalAnswer(proposal.Change.Id, ProposalStatus.Decided, OperationFormat.Encode(new CoordinationResult(CoordinationOutcome.Done, 0))));
            return;
        }

        base.OnProposal(_world.Bug.Receive(proposal));
    }

    protected override void Store(DurableReply gated)
    {
        if (!_world.Bug.WaitsForFlush)
        {
            SendReply(gated);
        }

        base.Store(gated);
    }

    protected override void Send(EnginePacket packet)
    {
        if (packet.Kind is MessageKind.AcceptorRequest or MessageKind.AcceptorReply)
        {
            _world.Trace.Add(packet.Body);
        }

        _world.Send(Index, packet.To, node => node.Deliver(packet));
    }

    private static CoordinationResult? ResultOf(ClientResult result) =>
        result.Status == ClientStatus.Done && OperationFormat.TryReadResult(result.Result.Span, out var read) ? read : null;

    private long GetFloor() => _world.Bug.Floor((long)Clock.Now.WallMicros);

    private void Begin(Action<PaxosEngine, Instant, Ticket> call, Action<ClientResult> then)
    {
        var ticket = new Ticket(FirstCall + ++_lastCall);
        _calls.Add(ticket, then);
        Call((engine, now) => call(engine, now, ticket));
    }

    private void CarryOut()
    {
        var results = EmptyOutbox();
        var changes = _locks.Changes.ToArray();
        var news = _locks.Updates.ToArray();
        var events = Counts.Events.ToArray();
        _locks.Clear();
        Counts.Events.Clear();
        foreach (var (to, happened) in events)
        {
            _world.Send(Index, to.Id, node => node.Use((agent, now) => agent.OnEvent(now, happened)));
        }

        foreach (var (ticket, change, deadline) in changes)
        {
            _changes.Add(ticket, change);
            Engine.Change(Now, ticket, OperationFormat.Encode(change.WithFloor(GetFloor())), _world.Bug.Deadline(change, Now, deadline), change.IsUrgent);
        }

        foreach (var item in news)
        {
            Updates.Add((_world.Now, item));
            Users.Find(user => user.Request == item.Request)?.On(item);
        }

        foreach (var result in results)
        {
            if (_calls.Remove(result.Ticket, out var then))
            {
                then(result);
            }
            else if (_changes.Remove(result.Ticket, out var change))
            {
                _world.Bug.OnResult(Agent, Clock.Now, result.Ticket, change, ResultOf(result));
            }
        }
    }

    private void OnTick()
    {
        if (Agent.NextDeadline <= Now)
        {
            Agent.OnTick(Clock.Now);
        }

        if (Engine.NextDeadline <= Now)
        {
            Engine.OnTick(Now);
        }

        Drain();
    }

    private PaxosSetup CreateSetup() => new()
    {
        Self = new NodeInstance(Id, (ulong)Life),
        Acceptor = new AcceptorId(Id, new Guid(Index + 1, _stores, 0, new byte[8])),
        Address = Address,
        Cluster = "simulated",
        Format = _world.States,
        Maintenance = _world.Bug.Keeper(Counts),
        Answerer = new BugAnswerer(_world.Bug),
        Bootstrap = new BootstrapPlan(BootstrapMode.Listed, [.. _world.Nodes.Take(3).Select(node => node.Address)]),
        IsDurable = _world.Setup.IsDurable,
        OpenCount = Life,
        RandomSeed = _world.Random.NextUInt64(),
        BootstrapTiming = new BootstrapTiming
        {
            MissingNodesTimeout = TimeSpan.FromSeconds(1),
            NoticeTimeout = TimeSpan.FromSeconds(0.5),
            VolatileStartDelay = TimeSpan.Zero,
        },
        VoterTiming = new VoterTiming
        {
            Period = TimeSpan.FromMilliseconds(500),
            DurableTimeout = TimeSpan.FromSeconds(20),
            VolatileTimeout = TimeSpan.FromSeconds(5),
        },
        QuorumRecoveryTiming = new QuorumRecoveryTiming
        {
            LossDelay = TimeSpan.FromSeconds(1),
            MissingDelay = TimeSpan.FromSeconds(3),
            RecoveryDelay = TimeSpan.FromSeconds(8),
        },
    };
}
