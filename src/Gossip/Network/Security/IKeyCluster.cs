namespace Gossip.Security;

/// <summary>Gives <see cref="GossipKeys"/> access to the other nodes, so that it can send a key change to each of them.</summary>
internal interface IKeyCluster
{
    NodeInstance Self { get; }

    /// <summary>The members that are alive, suspected or leaving, excluding this node.</summary>
    IReadOnlyList<NodeInstance> Members { get; }

    /// <summary>Asks one member to list or change its keys. Returns the member's report, or an error if no report arrived.</summary>
    Task<(KeyReport? Report, GossipException? Error)> SendRequestAsync(NodeInstance member, KeyRequest request, CancellationToken cancellationToken);

    /// <summary>Asks each connected client, excluding this node. Returns their outcomes, and an error for each member that did not list its clients.</summary>
    Task<MemberKeys[]> SendToClientsAsync(KeyRequest request, CancellationToken cancellationToken);
}
