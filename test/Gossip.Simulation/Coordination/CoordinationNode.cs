using Gossip.Agreement;
using Gossip.Coordination;
using Gossip.Primitives;
using Gossip.Simulation.Registers;

namespace Gossip.Simulation.Coordination;

/// <summary>A node with its acceptor, its coordinator, its lease timers and its locks. It does the work of their owner.</summary>
internal sealed partial class CoordinationNode(CoordinationWorld world, int index, NodeClock clock)
{
    private const int BasePort = 1000;
    private const long FirstCall = 1L << 40;
    private static readonly long GossipPeriod = TimeSpan.FromMilliseconds(300).Ticks;
    private static readonly long FlushMax = TimeSpan.FromMilliseconds(1).Ticks;

    private readonly Queue<Action<CoordinationNode>> _held = [];
    private readonly List<AcceptorRecord> _log = [];
    private readonly List<AcceptorRecord> _unflushed = [];
    private readonly Dictionary<Ticket, Action<ClientResult>> _calls = [];
    private readonly Dictionary<Ticket, CoordinationChange> _changes = [];
    private AgreementOutbox _outbox = new();
    private LockOutbox _locks = new();
    private short _stores;
    private long _flushedAt;
    private Instant _tickAt;
    private long _lastCall;
    private bool _isDraining;

    public int Index { get; } = index;

    public NodeId Id { get; } = new(new UInt128(0, (ulong)index + 1));

    public NodeEndpoint Address { get; } = NodeEndpoint.From(System.Net.IPAddress.Loopback, (ushort)(BasePort + index));

    public NodeClock Clock { get; } = clock;

    public int Life { get; private set; }

    public bool IsUp { get; private set; }

    public bool IsPaused { get; private set; }

    public NodeInstance Self => new(Id, (ulong)Life);

    public AgreementEngine Engine { get; private set; } = null!;

    public LockStoreMaintenance Counts { get; private set; } = null!;

    public LockAgent Agent { get; private set; } = null!;

    public List<LockUser> Users { get; } = [];

    /// <summary>The results of the node's requests, with their times.</summary>
    public List<(long At, LockUpdate News)> Updates { get; } = [];

    /// <summary>Whether a crash would interrupt a write to the disk.</summary>
    public bool IsWriting => _unflushed.Count > 0;

    /// <summary>Whether the node waits for the answer to a renewal of its lease.</summary>
    public bool IsRenewing => _changes.Values.Any(static change => change is RenewLease);

    /// <summary>Whether the node considers a granted lock held at this moment.</summary>
    public bool IsLeaseValid => IsUp && Agent.Validity is { } term && term.GetRemaining(Clock.Now) > TimeSpan.Zero;

    public void Start()
    {
        Life++;
        IsUp = true;
        var acceptor = new Acceptor(new AcceptorId(Id, new Guid(Index + 1, _stores, 0, new byte[8])));
        foreach (var record in _log)
        {
            acceptor.Apply(record);
        }

        (_outbox, _locks, Counts, _tickAt) = (new AgreementOutbox(), new LockOutbox(), new LockStoreMaintenance(GetFloor), Instant.Never);
        var leaseTime = !world.Setup.HasMixedLeases ? world.Setup.LeaseTime
            : world.Chance(0.3) ? TimeSpan.FromSeconds(2)
            : world.Between(2, world.Setup.LeaseTime.TotalSeconds);
        Agent = new LockAgent(Self, $"node {Index}", leaseTime, _locks);
        Engine = new AgreementEngine(Setup(acceptor.Self), acceptor, _outbox);
        Call((engine, now) => engine.Start(now));
        Every(GossipPeriod, () => Call((engine, now) => engine.OnPeers(now, Peers())));
        Users.Clear();
        for (var i = 0; i < world.Setup.Users; i++)
        {
            Users.Add(new LockUser(world, this));
            Users[i].Think();
        }
    }

    /// <summary>The process ends at once.</summary>
    public void Kill()
    {
        IsUp = false;
        Resume();
        InterruptWrite();
        _held.Clear();
        _calls.Clear();
        _changes.Clear();
        world.Locks.EndAll(this);
    }

    /// <summary>The connection to another node closed.</summary>
    public void Miss(CoordinationNode other) => Call((engine, now) => engine.OnUnreachable(now, other.Id));

    /// <summary>The next process start begins with an empty store.</summary>
    public void LoseStore()
    {
        _stores++;
        _log.Clear();
    }

    /// <summary>Nothing of the process runs. When the machine sleeps, its steady clock stands still as well.</summary>
    public void Pause(bool sleeps)
    {
        if (!IsPaused)
        {
            (IsPaused, IsAsleep) = (true, sleeps);
            if (sleeps)
            {
                Clock.Sleep();
            }
        }
    }

    /// <summary>Stands still for a time in each period, from now on.</summary>
    public void Stall(TimeSpan time, TimeSpan period)
    {
        world.After(period, () => Stall(time, period));
        if (IsUp && !IsPaused)
        {
            Pause(sleeps: false);
            world.After(time, Resume);
        }
    }

    public void Resume()
    {
        if (IsAsleep)
        {
            Clock.Wake();
        }

        (IsPaused, IsAsleep) = (false, false);
        while (!IsPaused && _held.TryDequeue(out var deliver))
        {
            deliver(this);
        }
    }

    public bool IsAsleep { get; private set; }

    /// <summary>Runs an action in the process, after a pause if there is one.</summary>
    public void Receive(Action<CoordinationNode> what)
    {
        if (IsPaused)
        {
            _held.Enqueue(what);
        }
        else if (IsUp)
        {
            what(this);
        }
    }

    /// <summary>Runs an action later in this process start, but not in a later one.</summary>
    public void After(TimeSpan delay, Action what)
    {
        var life = Life;
        world.After(delay, () => Receive(_ =>
        {
            if (Life == life)
            {
                what();
            }
        }));
    }

    /// <summary>Uses the locks of the node.</summary>
    public void Use(Action<LockAgent, Moment> use)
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
        Begin((engine, now, ticket) => engine.Read(now, ticket, now + timeout), result => then(world.Bug.StateOf(result.Value?.State)));

    /// <summary>Reads the first page of an answer. <paramref name="then"/> also learns whether a voter sent it.</summary>
    public void Read(ReadQuestion question, TimeSpan timeout, Action<ReadAnswer?, bool> then) => Begin(
        (engine, now, ticket) => engine.Read(now, ticket, now + timeout, question),
        result => then(
            result.Value is { } value ? question.Answer(world.Bug.StateOf(value.State)!, value.HistoryId.Incarnation)
            : result.Status != ClientStatus.Done ? null
            : ReadAnswer.TryRead(result.Result.Span, out var answer) ? answer
            : throw new ViolationException("codec", "an answer cannot be read"),
            result.Value is null));

    private static CoordinationResult? ResultOf(ClientResult result) =>
        result.Status == ClientStatus.Done && OperationFormat.TryReadResult(result.Result.Span, out var read) ? read : null;

    private long GetFloor() => world.Bug.Floor((long)Clock.Now.WallMicros);

    private void Begin(Action<AgreementEngine, Instant, Ticket> call, Action<ClientResult> then)
    {
        var ticket = FirstCall + ++_lastCall;
        _calls.Add(new Ticket(ticket), then);
        Call((engine, now) => call(engine, now, new Ticket(ticket)));
    }

    private void Call(Action<AgreementEngine, Instant> call)
    {
        call(Engine, Clock.Now.Time);
        Drain();
    }

    /// <summary>Processes the outboxes until all are empty.</summary>
    private void Drain()
    {
        if (_isDraining)
        {
            return;
        }

        _isDraining = true;
        while (_outbox.Requests.Count + _outbox.Replies.Count + _outbox.Proposals.Count + _outbox.Answers.Count + _outbox.Results.Count
            + _locks.Changes.Count + _locks.Updates.Count + Counts.Events.Count > 0)
        {
            CarryOut();
        }

        _isDraining = false;
        _outbox.Clear();
        ScheduleTick();
    }

    private void CarryOut()
    {
        var (requests, replies, proposals, answers, results) =
            (_outbox.Requests.ToArray(), _outbox.Replies.ToArray(), _outbox.Proposals.ToArray(), _outbox.Answers.ToArray(), _outbox.Results.ToArray());
        var (changes, news, events) = (_locks.Changes.ToArray(), _locks.Updates.ToArray(), Counts.Events.ToArray());
        _outbox.Clear();
        _locks.Clear();
        Counts.Events.Clear();
        var self = Self;
        foreach (var (to, request) in requests)
        {
            var bytes = AgreementFormat.Encode(request);
            world.Trace.Add(bytes);
            world.Send(Index, to, node => node.Call((engine, now) => engine.OnRequest(now, self, Read<AcceptorRequest>(bytes))));
        }

        foreach (var reply in replies)
        {
            Flush(reply);
        }

        foreach (var (to, proposal) in proposals)
        {
            world.Send(Index, to, node => node.OnProposal(proposal));
        }

        foreach (var answer in answers)
        {
            Answer(answer);
        }

        foreach (var (to, happened) in events)
        {
            world.Send(Index, to.Id, node => node.Use((agent, now) => agent.OnEvent(now, happened)));
        }

        foreach (var (ticket, change, deadline) in changes)
        {
            _changes.Add(ticket, change);
            Engine.Change(
                Clock.Now.Time,
                ticket,
                OperationFormat.Encode(change.WithFloor(GetFloor())),
                world.Bug.Deadline(change, Clock.Now.Time, deadline),
                change.IsUrgent);
        }

        foreach (var item in news)
        {
            Updates.Add((world.Now, item));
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
                world.Bug.OnResult(Agent, Clock.Now, result.Ticket, change, ResultOf(result));
            }
        }
    }

    public void OnProposal(Proposal proposal)
    {
        world.OnProposal(proposal);
        if (world.Bug.AnswersAlone(this, proposal.Change))
        {
            Answer(new ProposalAnswer(proposal.Change.Id, Verdict.Decided, OperationFormat.Encode(new CoordinationResult(CoordinationOutcome.Done, 0))));
            return;
        }

        Call((engine, now) => engine.OnProposal(now, world.Bug.Receive(proposal)));
    }

    private void Answer(ProposalAnswer answer) => world.Send(Index, answer.Id.Session.Id, node =>
    {
        if (node.Self == answer.Id.Session)
        {
            node.Call((engine, now) => engine.OnAnswer(now, Id, answer));
        }
    });

    private void InterruptWrite()
    {
        if (IsWriting)
        {
            var fate = TornWrite.Interrupt(_unflushed, new RecordFormat(world.Values), world.Random);
            world.InterruptedWrites.Add(fate);
            _log.AddRange(fate == WriteFate.Whole ? _unflushed : []);
            _unflushed.Clear();
        }
    }

    /// <summary>Sends a reply when its record is durable.</summary>
    private void Flush(GatedReply gated)
    {
        if (gated.Record is not null)
        {
            _unflushed.Add(gated.Record);
        }

        if (gated.Reply is not null && !world.Bug.WaitsForFlush)
        {
            Reply(gated.To, gated.Reply);
        }

        _flushedAt = Math.Max(_flushedAt, world.Now + (gated.Record is null ? 0 : world.SlowFlush.Ticks + world.Random.NextTicks(FlushMax)));
        var life = Life;
        world.At(_flushedAt, () => Receive(_ =>
        {
            if (Life != life)
            {
                return;
            }

            if (gated.Record is { } record)
            {
                _unflushed.RemoveAt(0);
                _log.Add(record);
            }

            if (gated.Reply is { } reply)
            {
                Reply(gated.To, reply);
            }
        }));
    }

    private void Reply(NodeInstance to, AcceptorReply reply)
    {
        var bytes = AgreementFormat.Encode(reply);
        world.Trace.Add(bytes);
        world.Send(Index, to.Id, node =>
        {
            if (node.Self == to)
            {
                node.Call((engine, now) => engine.OnReply(now, Id, Read<AcceptorReply>(bytes)));
            }
        });
    }

    private T Read<T>(byte[] bytes)
        where T : class
    {
        object? read = typeof(T) == typeof(AcceptorRequest)
            ? world.Messages.TryRead(bytes, out AcceptorRequest request) ? request : null
            : world.Messages.TryRead(bytes, out AcceptorReply reply) ? reply : null;
        return (T?)read ?? throw new ViolationException("codec", $"a {typeof(T).Name} of {bytes.Length} bytes cannot be read");
    }

    private void ScheduleTick()
    {
        var next = Instant.Min(Engine.NextDeadline, Agent.NextDeadline);
        if (next < _tickAt)
        {
            _tickAt = next;
            var life = Life;
            world.At(Clock.ToWorld(next), () => Receive(_ => OnTick(life, next)));
        }
    }

    private void OnTick(int life, Instant at)
    {
        if (Life != life)
        {
            return;
        }

        _tickAt = at == _tickAt ? Instant.Never : _tickAt;
        if (Agent.NextDeadline <= Clock.Now.Time)
        {
            Agent.OnTick(Clock.Now);
        }

        if (Engine.NextDeadline <= Clock.Now.Time)
        {
            Engine.OnTick(Clock.Now.Time);
        }

        Drain();
    }

    private void Every(long period, Action action)
    {
        var life = Life;
        world.At(world.Now + world.Random.NextTicks(period), Again);

        void Again()
        {
            if (IsUp && Life == life)
            {
                Receive(_ => action());
                world.At(world.Now + period, Again);
            }
        }
    }
}
