using System.Collections.Immutable;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Simulation.Registers;

/// <summary>A host in the register's world, with gossip and users. It reports its votes to the checks, and counts what happens to it.</summary>
internal sealed class RegisterNode(RegisterWorld world, int index, NodeId id, bool isDurable) : EngineHost(world.Codec)
{
    private const int BasePort = 1000;
    private const int Zones = 3;

    // The timeouts are shorter than those of real nodes, so that more happens in one run.
    private static readonly VoterTiming Seats = new()
    {
        Period = TimeSpan.FromMilliseconds(300),
        DurableTimeout = TimeSpan.FromSeconds(2.5),
        VolatileTimeout = TimeSpan.FromSeconds(1.5),
        SilenceTimeout = TimeSpan.FromSeconds(2),
    };

    private static readonly QuorumRecoveryTiming Successions = new()
    {
        LossDelay = TimeSpan.FromSeconds(1),
        MissingDelay = TimeSpan.FromSeconds(3),
        RecoveryDelay = TimeSpan.FromSeconds(8),
    };

    private static readonly TransferTiming Transfers = new()
    {
        ChunkBytes = 2000,
        ResendInterval = TimeSpan.FromMilliseconds(50),
        Retention = TimeSpan.FromSeconds(4),
    };

    private readonly HashSet<ulong> _generations = [];
    private RegisterDisk _disk = new(world, isDurable);
    private bool _isFounding;
    private bool _hasVoted;
    private bool _hasStorage;

    public int Index { get; } = index;

    public NodeId Id { get; } = id;

    public NodeEndpoint Address { get; } = NodeEndpoint.From(System.Net.IPAddress.Loopback, (ushort)(BasePort + index));

    public bool IsDurable { get; } = isDurable;

    public RegisterClock Clock { get; } = new(world, index);

    /// <summary>The bootstrap nodes in the options of this node.</summary>
    public ImmutableArray<NodeEndpoint> Founders { get; set; } = [];

    /// <summary>Whether the process is stopping in order, and therefore offers no vote.</summary>
    public bool IsStopping { get; set; }

    public override RegisterDisk Disk => _disk;

    public ProcessTimers Timers { get; private set; } = null!;

    public Proposer Proposer => Engine.Proposer;

    public NodeClient Client { get; private set; } = null!;

    public RegisterGossip Gossip { get; private set; } = null!;

    /// <summary>The result of the last recovery on this node.</summary>
    public RegisterSurvey? Survey { get; set; }

    protected override Instant Now => Clock.Now;

    /// <summary>Starts the node.</summary>
    /// <param name="isFirst">Whether earlier votes do not count, because there were none, or an operator removed them.</param>
    public void Start(bool isFirst = false)
    {
        isFirst |= Life == 0;
        Life++;
        IsStopping = false;
        Clock.Begin();
        _hasVoted = !isFirst && (_hasVoted || Acceptor.Value is not null);
        var replicaId = _hasStorage && (IsDurable || world.Bug.ReusesReplicaIds) ? Acceptor.Self.ReplicaId : world.DrawGuid();
        if (!IsDurable)
        {
            RemoveStorage();
        }

        _isFounding = false;
        _hasStorage = true;
        var acceptor = new AcceptorId(Id, replicaId);
        Boot(CreateSetup(acceptor, isFirst), world.Bug.Port(this, acceptor));
        Timers = new ProcessTimers(world, this, Clock.ToWorld, () => Call(static (engine, now) => engine.OnTick(now)));
        Client = new NodeClient(world, this);
        Gossip = new RegisterGossip(world, this);
        Timers.After(TimeSpan.Zero, () =>
        {
            Call((engine, now) => engine.Start(now));
            Client.Begin();
        });
        Timers.Every(RegisterGossip.Period, Gossip.Tell);
    }

    /// <summary>Stops the process in order. Its records are durable.</summary>
    public void Stop()
    {
        Disk.FlushAll();
        Kill();
    }

    /// <summary>The next generation starts with empty storage.</summary>
    public void RemoveStorage()
    {
        _disk = new RegisterDisk(world, IsDurable);
        _hasStorage = false;
    }

    public override void Call(Action<PaxosEngine, Instant> call)
    {
        var (wasLeading, epoch, wasFounding) = (Proposer.IsLeading, Proposer.Register.Epoch, _isFounding);
        call(Engine, Now);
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

    public override void Drain()
    {
        world.Chosen.CheckLearned(Engine);
        foreach (var happening in Outbox.Events)
        {
            world.Count(happening.Kind == PaxosEventKind.Transferred, Happening.WholeTransfer);
            world.Count(happening.Kind == PaxosEventKind.Reconfigured, Happening.Replacement);
            world.Count(happening.Kind == PaxosEventKind.ReconfigurationFailed, Happening.StageFailure);
        }

        Survey = Outbox.Surveys.LastOrDefault() ?? Survey;
        var results = EmptyOutbox();
        Timers.TickBy(Engine.NextDeadline);
        Client.Take(results);
    }

    public override void Deliver(EnginePacket packet)
    {
        if (packet.Kind == MessageKind.AcceptorRequest)
        {
            world.Trace.Add((ulong)world.Now);
        }

        if (packet.Kind is MessageKind.AcceptorRequest or MessageKind.Proposal)
        {
            world.Trace.Add(packet.Body);
        }

        base.Deliver(packet);
    }

    public override void OnProposal(Proposal proposal) => base.OnProposal(world.Bug.Receive(proposal));

    protected override void OnRequest(NodeInstance from, AcceptorRequest request) => base.OnRequest(from, world.Bug.Receive(this, request));

    protected override void OnReply(NodeId from, AcceptorReply reply)
    {
        if (world.Bug.BelievesOneReplica && ClientReads.IsForRead(reply) && reply is QueryReply { Delta: not null }
            && Engine.Configuration is { } configuration)
        {
            foreach (var acceptor in configuration.Acceptors)
            {
                base.OnReply(acceptor.Node, reply with { From = acceptor });
            }
        }

        world.Count(reply is StateChunk { Target.Revision: 0 }, Happening.RefusedTransfer);
        world.Count(reply is StateChunk { Base.Revision: > 0, Bytes.IsEmpty: true }, Happening.DifferenceTransfer);
        base.OnReply(from, world.Bug.Receive(this, reply));
    }

    protected override void OnAnswer(NodeId from, ProposalAnswer answer)
    {
        var waiting = Engine.WaitingCount;
        base.OnAnswer(from, answer);
        if (answer.Status == ProposalStatus.Stale && Engine.WaitingCount < waiting)
        {
            throw new ViolationException("void", $"{answer.Id} is void, although its client waits for it");
        }

        world.Count(answer.Delta is not null && Engine.WaitingCount < waiting, Happening.ReadByRound);
    }

    /// <summary>Sends a reply when its record is durable. A vote counts from then on.</summary>
    protected override void Store(DurableReply gated)
    {
        world.Count(gated.Reply is MissingBaseReply, Happening.NeedsBase);
        var (seat, value, ballot, register, life) = (Acceptor.VoterId, Acceptor.Value, Acceptor.AcceptedBallot, Acceptor.Register, Life);
        var holds = gated.Reply is Accepted || (gated.Reply is InstallReply && !ballot.IsNone);
        Disk.Append(gated.Record, () => Receive(life, Reply), mayWait: gated.Reply is null || world.Bug.Waits(gated.Reply));

        void Reply()
        {
            if (holds)
            {
                var split = world.Chosen.Splits;
                world.Chosen.Vote(seat, register, ballot, value!);
                world.Count(world.Chosen.Splits > split, Happening.SplitVote);
            }

            SendReply(gated);
        }
    }

    protected override void SendRequest(NodeId to, AcceptorRequest request)
    {
        var isFirst = true;
        foreach (var sent in request.Tag >= ClientReads.FirstTag ? [request] : world.Bug.Send(request))
        {
            base.SendRequest(isFirst ? to : sent.To.Node, sent);
            isFirst = false;
        }
    }

    protected override void SendProposal(NodeId to, Proposal proposal)
    {
        base.SendProposal(to, proposal);
        Client.OnSent(to, proposal);
    }

    protected override void Send(EnginePacket packet)
    {
        if (world.Find(packet.To) is { } target)
        {
            world.Network.Send(Index, target.Index, node => node.Deliver(packet));
            if (packet.Kind == MessageKind.AcceptorRequest && !target.IsUp && !world.Network.IsCut(Index, target.Index))
            {
                Gossip.OnRefused(target.Index);
            }
        }
        else if (packet.Kind is MessageKind.AcceptorReply or MessageKind.ProposalAnswer)
        {
            throw new ViolationException(PaxosCodec.Rule, $"node {Index} answers {packet.To}, which does not exist");
        }
    }

    private PaxosSetup CreateSetup(AcceptorId acceptor, bool isFirst)
    {
        // A bootstrap node without its earlier storage may have voted. It does not vote again.
        var mayFound = Founders.Contains(Address) && (isFirst || IsDurable || !_hasVoted || world.Bug.RebindsFounders);
        return new PaxosSetup
        {
            Self = new NodeInstance(Id, Generation()),
            Acceptor = acceptor,
            Address = Address,
            Cluster = "simulated",
            Format = world.Setup.Format,
            Bootstrap = !mayFound ? BootstrapPlan.Never
                : world.Setup.IsByNumber ? new BootstrapPlan(BootstrapMode.Expected, [], Founders.Length)
                : new BootstrapPlan(BootstrapMode.Listed, Founders),
            IsDurable = IsDurable,
            IsBeyondLoopback = world.Setup.Seed % 2 == 0,
            Zone = $"{(char)('a' + (Index % Zones))}",
            OpenCount = Life,
            RandomSeed = world.Random.NextUInt64(),
            ProposerTiming = new ProposerTiming { SessionRetention = world.Setup.SessionRetention },
            BootstrapTiming = world.Setup.Founding,
            VoterTiming = Seats,
            QuorumRecoveryTiming = Successions,
            TransferTiming = Transfers,
        };
    }

    /// <summary>Gets the generation of a new process start from the wall clock. It can be lower than the previous one if the clock was set back.</summary>
    private ulong Generation()
    {
        if (world.Setup.Skew == TimeSpan.Zero)
        {
            return (ulong)Life;
        }

        var generation = HybridTimestamp.ToMicros(Clock.Wall);
        world.Count(Life > 1 && generation < Self.Generation, Happening.ClockWentBack);
        while (!_generations.Add(generation))
        {
            generation++; // two process starts in the same microsecond are not simulated
        }

        return generation;
    }
}
