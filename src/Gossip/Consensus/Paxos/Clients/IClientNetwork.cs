namespace Gossip.Paxos;

/// <summary>What a <see cref="RegisterClient"/> can find out about the nodes that it waits for.</summary>
internal interface IClientNetwork
{
    /// <summary>Whether gossip lists a node as present.</summary>
    bool IsPresent(NodeId node);

    /// <inheritdoc cref="PaxosSetup.IsReceivingFrom"/>
    bool IsReceivingFrom(NodeId node);
}
