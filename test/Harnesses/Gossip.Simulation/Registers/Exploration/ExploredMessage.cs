using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>A request under way. Requests can arrive in any order.</summary>
internal sealed class ExploredMessage
{
    public ExploredMessage(int proposer, int acceptor, AcceptorRequest request)
    {
        // As after a journey over the network, the acceptor must apply the batches itself.
        (Proposer, Acceptor, Request) = (proposer, acceptor, request is Accept accept ? accept with { Delta = accept.Delta with { Result = null } } : request);
        Hash = HashOf(PaxosFormat.Encode(request));
    }

    public int Proposer { get; }

    public int Acceptor { get; }

    public AcceptorRequest Request { get; }

    public ulong Hash { get; }

    public override string ToString() => $"p{Proposer}->a{Acceptor} {Request.GetType().Name} {(Request as Prepare)?.Ballot}{(Request as Accept)?.Ballot}";

    private ulong HashOf(byte[] bytes)
    {
        var hash = new TraceHash();
        hash.Add(((ulong)Proposer << 8) ^ (ulong)Acceptor);
        hash.Add(bytes);
        return Gossip.Primitives.SeededRandom.Mix(hash.Value);
    }
}
