using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>The loopback interface on which a node listens. Simulations have their own.</summary>
internal interface ILoopback
{
    /// <summary>The identity of the interface, or empty if unknown. Behind a forwarded port, a node has a loopback address but another identity.</summary>
    Guid Id { get; }

    /// <summary>Whether no process listens at an address. The call does not wait, and sends no packet that a firewall could reject.</summary>
    bool IsFree(NodeEndpoint address);
}
