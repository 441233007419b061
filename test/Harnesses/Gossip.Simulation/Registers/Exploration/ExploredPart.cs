using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>A part of an explored state. A step copies only the parts that it changes.</summary>
internal abstract class ExploredPart
{
    /// <summary>Gets a hash of the state. Equal states have the same one.</summary>
    public abstract ulong Hash();
}

/// <summary>An acceptor with its log. A restart loses the records that were not flushed.</summary>
internal sealed class ExploredAcceptor(RegisterBug bug, AcceptorId self) : ExploredPart
{
    private readonly List<AcceptorRecord> _log = [];
    private int _durable;

    public AcceptorPort Port { get; private set; } = bug.Port(null!, self);

    public override ulong Hash() => EngineState.Hash(Port) + ((ulong)(_log.Count - _durable) << 1);

    public AcceptorReply Handle(AcceptorRequest request)
    {
        var record = Port.Handle(request, out var reply);
        if (record is not null)
        {
            _log.Add(record is AcceptRecord accept ? accept with { Value = null } : record);
        }

        _durable = bug.Waits(reply) && bug.Flushes ? _log.Count : _durable;
        return reply;
    }

    public void Restart()
    {
        var self = Port.Acceptor.Self;
        Port = bug.Port(null!, self);
        _log.RemoveRange(_durable, _log.Count - _durable);
        foreach (var record in _log)
        {
            Port.Replay(record);
        }
    }

    /// <summary>Restarts with a checkpoint instead of the log.</summary>
    public void RestartFromCheckpoint()
    {
        Restart();
        var checkpoint = Port.Acceptor.CreateCheckpoint();
        _log.Clear();
        _log.Add(checkpoint);
        _durable = 1;
        Port = bug.Port(null!, Port.Acceptor.Self);
        Port.Replay(checkpoint);
    }
}

/// <summary>A proposer with its client, which submits a change as soon as the previous one has ended in any way.</summary>
internal sealed class ExploredProposer : ExploredPart
{
    private static readonly ProposerTiming Timing = new() { BackoffMin = TimeSpan.Zero, BackoffMax = TimeSpan.Zero };

    public ExploredProposer(NodeInstance self) => Proposer = new Proposer(self, Timing, new Gossip.Primitives.SeededRandom(1), Outbox);

    public ProposerOutbox Outbox { get; } = new();

    public Proposer Proposer { get; }

    public int Asked { get; set; }

    public override ulong Hash() => EngineState.Hash(Proposer) + (ulong)Asked;
}
