using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>The calls of a node to its acceptor. Injected bugs override them.</summary>
internal class AcceptorPort(AcceptorId self)
{
    public Acceptor Acceptor { get; protected set; } = new(self);

    public virtual AcceptorRecord? Handle(AcceptorRequest request, out AcceptorReply reply) => Acceptor.Handle(request, out reply);

    /// <summary>Applies a record after a restart.</summary>
    public virtual void Replay(AcceptorRecord record) => Acceptor.Apply(record);
}
