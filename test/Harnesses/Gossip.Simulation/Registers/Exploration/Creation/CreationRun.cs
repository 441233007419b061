using System.Collections.Immutable;
using Gossip.Paxos;
using Gossip.Primitives;
using static Gossip.Simulation.Registers.BootstrapSetup;

namespace Gossip.Simulation.Registers;

/// <summary>Plays one path of a scene on the real engines, and checks it. The same path is the same run.</summary>
internal sealed class CreationRun
{
    public const int Places = 3;
    private const string Row = "kept";

    /// <summary>The seconds that cover all waits of a succession.</summary>
    private const int Patience = 80;

    private readonly CreationScene _scene;
    private readonly PaxosEngines _cluster;
    private readonly int[] _nodes = [.. Enumerable.Range(0, Places)];
    private readonly Dictionary<ScriptedNode, Phase> _phases = [];
    private ScriptedNode? _holder;
    private Instant _begunAt;
    private int? _cutOff;
    private bool _wasCut;
    private bool _isOrdered;

    public CreationRun(CreationScene scene)
    {
        _scene = scene;
        _cluster = new PaxosEngines { Intercept = Observe, Configure = Configure };
    }

    /// <summary>The states that the run has passed after its last fault, each with a time at which it held.</summary>
    public List<(string State, TimeSpan At)> States { get; } = [];

    private IEnumerable<ScriptedNode> Running => _cluster.Members.Values.Where(static member => member.IsUp);

    private bool IsSettled => Running.All(member => member.Engine is { IsVoter: true, IsQuorate: true, Acceptor.IsVoter: true } engine
        && engine.HistoryId == Running.First().Engine.HistoryId);

    /// <exception cref="ViolationException">The run breaks a promise.</exception>
    public void Play(ImmutableList<TimedMishap> path)
    {
        Begin();
        foreach (var (at, what, place) in path)
        {
            _cluster.Run(at - (_cluster.Now - _begunAt));
            States.Clear();
            Strike(what, place);
            NoteState();
        }

        Settle();
        if (_cutOff is not null)
        {
            Strike(Mishap.Cut, place: 0);
            var passed = States.Count;
            Settle();
            States.RemoveRange(passed, States.Count - passed); // the path lacks this healing
        }

        CheckEnd();
    }

    private void Begin()
    {
        _begunAt = _cluster.Now;
        Array.ForEach(_nodes, Start);
        if (_scene.Loss is { } loss)
        {
            Settle();
            Demand(_cluster.Insert(0, Row), "progress", "the first register takes no write");
            _cluster.Run(0.5);
            (_holder, _begunAt) = (_cluster[2], _cluster.Now);
            Strike(loss, place: 0);
            Strike(loss, place: 1);
        }

        States.Clear();
        NoteState();
    }

    private void Settle()
    {
        var seconds = 0;
        do
        {
            _cluster.Run(1);
        }
        while (++seconds < Patience && !IsSettled);
    }

    private void Strike(Mishap what, int place)
    {
        switch (what)
        {
            case Mishap.Cut:
                (_cutOff, _wasCut) = (_cutOff is null ? place : null, true);
                break;
            case Mishap.Recover when !_isOrdered: // the manual says to do it on one node
                _isOrdered = true;
                _cluster.Recover(_nodes[place]);
                break;
            case Mishap.Restart or Mishap.Replace:
                _cluster.Stop(_nodes[place]);
                _nodes[place] = what == Mishap.Replace ? _cluster.Members.Count : _nodes[place];
                Start(_nodes[place]);
                break;
        }

        _cluster.Heal();
        if (_cutOff is { } alone)
        {
            _cluster.Cut([_nodes[alone]], [.. _cluster.Members.Keys.Except([_nodes[alone]])]);
        }
    }

    private void Start(int node)
    {
        var (way, startedAt, list, readAt) = (_scene.Mode, _cluster.Now, new NodeList(), -1L);
        var count = way.Quorum == BootstrapQuorum.Counted ? Places : 0;
        var plan = new BootstrapPlan(way, [.. Enumerable.Range(0, Places).Select(DefaultEndpoint)], count) { ReadList = ReadList };
        _cluster.Start(node, way == BootstrapMode.Alone && node > 0 ? BootstrapPlan.Never : plan, at: DefaultEndpoint(node));

        NodeList ReadList()
        {
            var second = (_cluster.Now - startedAt).Ticks / TimeSpan.TicksPerSecond;
            list = second == readAt ? list : list.With(TimeSpan.FromSeconds(second), [.. _nodes.Select(DefaultEndpoint)], DefaultEndpoint(node));
            readAt = second;
            return list;
        }
    }

    private PaxosSetup Configure(PaxosSetup setup) => setup with
    {
        Self = new NodeInstance(setup.Self.Id, (ulong)_cluster.Now.Ticks),
        Acceptor = _scene.Mode.Proof != LossProof.Unlisted ? setup.Acceptor
            : setup.Acceptor with { ReplicaId = UnlistedVoters.Mark(new Guid([.. Enumerable.Reverse(setup.Acceptor.ReplicaId.ToByteArray())])) },
    };

    private void Observe(ScriptedNode member)
    {
        var phase = Phase.Of(member.Engine);
        if (_phases.GetValueOrDefault(member) == phase)
        {
            return;
        }

        _phases[member] = phase;
        NoteState();
        var deciding = Running.Select(static one => one.Engine.Acceptor).Where(static voter => voter is { IsVoter: true, Register.Epoch: > 0 })
            .GroupBy(static voter => voter.Register).Where(static voters => voters.Count() >= voters.First().Value!.Configuration.Majority);
        Demand(deciding.DistinctBy(static voters => voters.Key.Id).Count() <= 1, "one-table", "two registers have a majority");
    }

    private void NoteState()
    {
        var phases = _nodes.Select(node => _cluster.Members.TryGetValue(node, out var member) ? $"{member == _holder}{_phases.GetValueOrDefault(member)}" : "");
        var at = _cluster.Now + PaxosEngines.Step - _begunAt;
        States.RemoveAll(state => state.At == at);
        States.Add(($"{_cutOff} {_isOrdered} {string.Join(' ', phases)}", at));
    }

    /// <summary>Only the platform's list tells nodes behind a cut that others exist. Without it, they may go on without the data of the other side.</summary>
    private void CheckEnd()
    {
        var awaitsOperator = _scene.Faults.Contains(Mishap.Recover) && !_cluster.Surveys.Exists(static survey => survey.Refusal is null);
        if (awaitsOperator)
        {
            Demand(Running.All(static member => member.Engine.HistoryId.Ordinal == 0), "proof", "silent voters were given up without an operator");
            return;
        }

        var mayIgnoreOthers = _wasCut && _scene.Mode.Quorum == BootstrapQuorum.MostAddresses;
        var passed = States.Count;
        var rows = _nodes.Select(_cluster.Keys).ToList();
        States.RemoveRange(passed, States.Count - passed);
        var stuck = Running.Where(member => rows[Array.IndexOf(_nodes, member.Node)] == "?").Select(static member => member.Engine)
            .FirstOrDefault(engine => !mayIgnoreOthers || engine.Diagnosis.DescribeSupersedingRegister() is null);
        Demand(stuck is null, "progress", stuck?.Diagnosis.DescribeUnavailability(_cluster.Now));
        Demand(mayIgnoreOthers || _holder is not { IsUp: true } || rows.TrueForAll(static keys => keys == Row), "writes-stay", "a surviving copy is lost");
    }

    private static void Demand(bool holds, string rule, string? problem)
    {
        if (!holds)
        {
            throw new ViolationException(rule, problem!);
        }
    }

    /// <summary>What tells the states of a node apart: its decision, and how far its acceptor has got.</summary>
    private readonly record struct Phase(int Ordinal, bool IsQuorate, string Wait, long AcceptorEpoch, bool HasPromised, bool HasAccepted, bool IsStaged)
    {
        public static Phase Of(PaxosEngine engine) => new(
            engine.HistoryId.IsNone ? -1 : engine.HistoryId.Ordinal,
            engine.IsQuorate,
            engine.IsQuorate ? "" : engine.WaitReason,
            engine.Acceptor.Value?.Configuration.Epoch ?? -1,
            engine.Acceptor.Register.Epoch == 0 && engine.Acceptor.PromisedBallot != Ballot.None,
            engine.Acceptor.Register.Epoch == 0 && engine.Acceptor.AcceptedBallot != Ballot.None,
            engine.Acceptor.Staged is not null);
    }
}
