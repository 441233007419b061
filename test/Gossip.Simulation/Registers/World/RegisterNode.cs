using System.Collections.Immutable;
using Gossip.Agreement;
using Gossip.Primitives;

namespace Gossip.Simulation.Registers;

/// <summary>A node: its engine with a disk, network, gossip and users. It does the work of the engine's owner.</summary>
internal sealed partial class RegisterNode(RegisterWorld world, int index, NodeId id, bool isDurable)
{
    private const int BasePort = 1000;

    private readonly Queue<Action<RegisterNode>> _held = [];
    private readonly HashSet<ulong> _generations = [];
    private AgreementOutbox _outbox = new();
    private Instant _tickAt = Instant.Never;
    private bool _isFounding;
    private bool _hasVoted;
    private bool _hasStorage;

    public int Index { get; } = index;

    public NodeId Id { get; } = id;

    public NodeEndpoint Address { get; } = NodeEndpoint.From(System.Net.IPAddress.Loopback, (ushort)(BasePort + index));

    public bool IsDurable { get; } = isDurable;

    public NodeInstance Instance { get; private set; }

    public RegisterClock Clock { get; } = new(world, index);

    /// <summary>The bootstrap nodes in the options of this node.</summary>
    public ImmutableArray<NodeEndpoint> Founders { get; set; } = [];

    /// <summary>Whether the process is stopping in order, and therefore offers no vote.</summary>
    public bool IsStopping { get; set; }

    public int Life { get; private set; }

    public bool IsUp { get; private set; }

    public bool IsPaused { get; private set; }

    public long DownSince { get; private set; }

    public RegisterDisk Disk { get; private set; } = new(world, isDurable);

    public AcceptorPort Port { get; private set; } = null!;

    public Acceptor Acceptor => Port.Acceptor;

    public AgreementEngine Engine { get; private set; } = null!;

    public Proposer Proposer => Engine.Proposer;

    public NodeClient Client { get; private set; } = null!;

    public RegisterGossip Gossip { get; private set; } = null!;

    /// <summary>The result of the last recovery on this node.</summary>
    public RegisterSurvey? Survey { get; set; }

    /// <summary>Starts the node.</summary>
    /// <param name="isFirst">Whether earlier votes do not count, because there were none, or an operator removed them.</param>
    public void Start(bool isFirst = false)
    {
        isFirst |= Life == 0;
        Life++;
        IsUp = true;
        IsStopping = false;
        Clock.Begin();
        Instance = new NodeInstance(Id, Generation());
        _hasVoted = !isFirst && (_hasVoted || Acceptor.Value is not null);
        var replicaId = _hasStorage && (IsDurable || world.Bug.ReusesReplicaIds) ? Acceptor.Self.ReplicaId : world.DrawGuid();
        if (!IsDurable)
        {
            RemoveStorage();
        }

        Port = world.Bug.Port(this, new AcceptorId(Id, replicaId));
        foreach (var record in Disk.Records)
        {
            Port.Replay(record);
        }

        _outbox = new AgreementOutbox();
        _tickAt = Instant.Never;
        _isFounding = false;
        _hasStorage = true;
        Engine = new AgreementEngine(Setup(isFirst), Port.Acceptor, _outbox, Port.Handle);
        Client = new NodeClient(world, this);
        Gossip = new RegisterGossip(world, this);
        var life = Life;
        world.At(world.Now, () => Receive(life, _ =>
        {
            Call((engine, now) => engine.Start(now));
            Client.Begin();
        }));
        Every(RegisterGossip.Period, Gossip.Tell);
    }

    public void Kill()
    {
        End();
        Disk.Crash();
    }

    /// <summary>Stops the process in order. Its records are durable.</summary>
    public void Stop()
    {
        End();
        Disk.Close();
    }

    /// <summary>The next generation starts with empty storage.</summary>
    public void RemoveStorage() => (Disk, _hasStorage) = (new RegisterDisk(world, IsDurable), false);

    public void Pause() => IsPaused = true;

    public void Resume()
    {
        IsPaused = false;
        while (!IsPaused && IsUp && _held.TryDequeue(out var deliver))
        {
            deliver(this);
        }
    }

    /// <summary>Runs an action in the process, after a pause if there is one.</summary>
    public void Receive(Action<RegisterNode> what)
    {
        if (IsUp && !IsPaused)
        {
            what(this);
        }
        else if (IsUp)
        {
            _held.Enqueue(what);
        }
    }

    /// <summary>Runs an action in this process start, but not in a later one.</summary>
    public void Receive(int life, Action<RegisterNode> what) => Receive(node =>
    {
        if (node.Life == life)
        {
            what(node);
        }
    });

    /// <summary>Delivers a message to the process start that it names.</summary>
    public void Receive(NodeInstance life, Action<RegisterNode> what) => Receive(node =>
    {
        if (node.Instance == life)
        {
            what(node);
        }
    });

    /// <summary>Calls the engine, and processes its outbox.</summary>
    public void Call(Action<AgreementEngine, Instant> call)
    {
        var (wasLeading, epoch, wasFounding) = (Proposer.IsLeading, Proposer.Register.Epoch, _isFounding);
        call(Engine, Clock.Now);
        _isFounding = Proposer is { IsReconfiguring: true, Register.Epoch: 0 };
        world.Count(!wasLeading && Proposer.IsLeading, Happening.ProposerChange);
        world.Count(Proposer.Register.Epoch > epoch, Happening.EpochChange);
        world.Count(Proposer.Register.Epoch < epoch, Happening.TurnedBack);
        world.Count(!wasFounding && _isFounding, Happening.RivalFounding);
        if (Proposer.IsReconfiguring)
        {
            world.Target(Proposer.NextVoters);
        }

        Drain();
    }

    /// <summary>Passes the notices of other nodes to the engine, and sets whether this node offers to vote.</summary>
    public void OnPeers() => Call((engine, now) =>
    {
        engine.OfferVote(now, !IsStopping && !world.Retired.Contains(Index));
        engine.OnPeers(now, Gossip.Peers());
    });

    private void End()
    {
        IsUp = false;
        DownSince = world.Now;
        IsPaused = false;
        _held.Clear();
    }

    /// <summary>Gets the generation of a new process start from the wall clock. It can be lower than the previous one if the clock was set back.</summary>
    private ulong Generation()
    {
        if (world.Setup.Skew == TimeSpan.Zero)
        {
            return (ulong)Life;
        }

        var generation = HybridTimestamp.ToMicros(Clock.Wall);
        world.Count(Life > 1 && generation < Instance.Generation, Happening.ClockWentBack);
        while (!_generations.Add(generation))
        {
            generation++; // two process starts in the same microsecond are not simulated
        }

        return generation;
    }

    private void Drain()
    {
        world.Chosen.CheckLearned(Engine);
        foreach (var (to, request) in _outbox.Requests)
        {
            var isFirst = true;
            foreach (var sent in request.Tag >= ClientReads.FirstTag ? [request] : world.Bug.Send(request))
            {
                SendRequest(isFirst ? to : sent.To.Node, sent);
                isFirst = false;
            }
        }

        foreach (var gated in _outbox.Replies)
        {
            Reply(gated);
        }

        foreach (var (to, proposal) in _outbox.Proposals)
        {
            Client.Send(to, proposal);
        }

        foreach (var answer in _outbox.Answers)
        {
            var (from, session, bytes) = (Id, answer.Id.Session, ProposalFormat.Encode(answer));
            world.Network.Send(Index, world.Find(session.Id)!.Index, node => node.Receive(session, _ => node.OnAnswer(from, bytes)));
        }

        foreach (var happening in _outbox.Events)
        {
            world.Count(happening.Kind == AgreementEventKind.Transferred, Happening.WholeTransfer);
            world.Count(happening.Kind == AgreementEventKind.Reconfigured, Happening.Replacement);
            world.Count(happening.Kind == AgreementEventKind.ReconfigurationFailed, Happening.StageFailure);
        }

        Survey = _outbox.Surveys.LastOrDefault() ?? Survey;
        var results = _outbox.Results.ToList();
        _outbox.Clear();
        ScheduleTick();
        Client.Take(results);
    }

    private void SendRequest(NodeId to, AcceptorRequest request)
    {
        if (world.Find(to) is { } target)
        {
            var bytes = AgreementFormat.Encode(request);
            var from = Instance;
            world.Network.Send(Index, target.Index, node => node.OnRequest(from, bytes));
            if (!target.IsUp && !world.Network.IsCut(Index, target.Index))
            {
                Gossip.OnRefused(target.Index);
            }
        }
    }

    private void OnRequest(NodeInstance from, byte[] bytes)
    {
        if (!world.Format.TryRead(bytes, out AcceptorRequest request))
        {
            throw new ViolationException("codec", $"a request of {bytes.Length} bytes cannot be read");
        }

        CheckSent(request);
        world.Trace.Add((ulong)world.Now);
        world.Trace.Add(bytes);
        Call((engine, now) => engine.OnRequest(now, from, world.Bug.Receive(this, request)));
    }

    /// <summary>Sends a reply when its record is durable. A vote counts from then on.</summary>
    private void Reply(GatedReply gated)
    {
        world.Count(gated.Reply is NeedsBase, Happening.NeedsBase);
        var (seat, value, ballot, register, own) = (Acceptor.VoterId, Acceptor.Value, Acceptor.AcceptedBallot, Acceptor.Register, Life);
        var holds = gated.Reply is Accepted || (gated.Reply is Installed && !ballot.IsNone);
        Disk.Append(
            gated.Record,
            () => Receive(own, _ =>
            {
                if (gated.Reply is not { } reply)
                {
                    return;
                }

                if (holds)
                {
                    var split = world.Chosen.Splits;
                    world.Chosen.Vote(seat, register, ballot, value!);
                    world.Count(world.Chosen.Splits > split, Happening.SplitVote);
                }

                var answer = AgreementFormat.Encode(reply);
                world.Network.Send(Index, world.Find(gated.To.Id)!.Index, node => node.Receive(gated.To, _ => node.OnReply(Id, answer)));
            }),
            gated.Reply is null || world.Bug.Waits(gated.Reply));
    }

    private void OnReply(NodeId from, byte[] bytes)
    {
        if (!world.Format.TryRead(bytes, out AcceptorReply reply))
        {
            throw new ViolationException("codec", $"a reply of {bytes.Length} bytes cannot be read");
        }

        if (world.Bug.BelievesOneReplica && ClientReads.IsForRead(reply) && reply is Report { Delta: not null } && Engine.Configuration is { } configuration)
        {
            foreach (var acceptor in configuration.Acceptors)
            {
                Call((engine, now) => engine.OnReply(now, acceptor.Node, reply with { From = acceptor }));
            }
        }

        CheckSent(reply);
        world.Count(reply is StateChunk { Target.Revision: 0 }, Happening.RefusedTransfer);
        world.Count(reply is StateChunk { Base.Revision: > 0, Bytes.IsEmpty: true }, Happening.DifferenceTransfer);
        Call((engine, now) => engine.OnReply(now, from, world.Bug.Receive(this, reply)));
    }

    private void OnAnswer(NodeId from, byte[] bytes)
    {
        if (!world.Proposals.TryRead(bytes, out ProposalAnswer answer))
        {
            throw new ViolationException("codec", $"an answer of {bytes.Length} bytes cannot be read");
        }

        CheckSent(answer);
        var waiting = Engine.WaitingCount;
        Call((engine, now) => engine.OnAnswer(now, from, answer));
        if (answer.Verdict == Verdict.Stale && Engine.WaitingCount < waiting)
        {
            throw new ViolationException("void", $"{answer.Id} is void, although its client waits for it");
        }

        world.Count(answer.Delta is not null && Engine.WaitingCount < waiting, Happening.ReadByRound);
    }

    private static void CheckSent(object message)
    {
        if (WholeValue.In(message) is { State.IsLarge: true })
        {
            throw new ViolationException("codec", $"a large state travelled whole in a {message.GetType().Name}");
        }
    }

    private void ScheduleTick()
    {
        if (Engine.NextDeadline < _tickAt)
        {
            var life = Life;
            var at = _tickAt = Engine.NextDeadline;
            world.At(Clock.ToWorld(at), () => Receive(life, _ => OnTick(at)));
        }
    }

    private void OnTick(Instant at)
    {
        if (at == _tickAt)
        {
            _tickAt = Instant.Never;
        }

        Call((engine, now) => engine.OnTick(now));
    }

    private void Every(TimeSpan period, Action action)
    {
        var life = Life;
        world.After(world.Between(TimeSpan.Zero, period), Again);

        void Again()
        {
            if (IsUp && Life == life)
            {
                Receive(life, _ => action());
                world.After(period, Again);
            }
        }
    }
}
