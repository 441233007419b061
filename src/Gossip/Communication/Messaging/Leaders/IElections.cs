namespace Gossip.Messaging;

/// <summary>What messages need from the elections, which a later module keeps.</summary>
internal interface IElections
{
    /// <summary>Whether this node leads an election at this moment.</summary>
    bool Leads(string election);

    /// <summary>Asks the voters for the leader. Returns null if no node leads.</summary>
    /// <exception cref="GossipException">They cannot be asked now.</exception>
    Task<NodeInstance?> FindLeaderAsync(string election, CancellationToken cancellationToken);
}
