using System.Collections.Immutable;
using System.Net;
using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Simulation.Registers;

/// <summary>Nodes as founding sees them.</summary>
internal static class BootstrapSetup
{
    public const string Cluster = "test";
    private const int FirstPort = 7000;
    private const int ReplicasPerNode = 100;

    public static ImmutableArray<NodeEndpoint> Endpoints { get; } = [.. Enumerable.Range(0, 9).Select(Endpoint)];

    public static NodeEndpoint Endpoint(int node) => NodeEndpoint.From(IPAddress.Loopback, (ushort)(FirstPort + node));

    /// <summary>Where a node without options listens. The first one has the default port.</summary>
    public static NodeEndpoint DefaultEndpoint(int node) => NodeEndpoint.From(IPAddress.Loopback, (ushort)(GossipAddress.DefaultPort + node));

    /// <summary>A node with a replica id of its own: no two nodes share one.</summary>
    public static AcceptorId Acceptor(int node, int replica = 1) =>
        new(new NodeId((ulong)node + 1), new Guid((node * ReplicasPerNode) + replica, 0, 0, new byte[8]));

    public static BootstrapPlan Listed(int count) => new(BootstrapMode.Listed, Endpoints[..count]);

    public static BootstrapPlan Expected(int count) => new(BootstrapMode.Expected, [], count);

    public static BootstrapPlan Plan(BootstrapMode way) => new(way, []);

    public static PaxosSetup Founder(
        int node, BootstrapPlan plan, bool isDurable = true, bool offersSeat = true, NodeEndpoint? at = null, int replica = 1) => new()
        {
            Self = new NodeInstance(Acceptor(node).Node, (ulong)replica),
            Acceptor = Acceptor(node, replica),
            Address = at ?? Endpoint(node),
            Cluster = Cluster,
            Format = Notes.None,
            Bootstrap = plan,
            IsDurable = isDurable,
            OffersVote = offersSeat,
            RandomSeed = (ulong)node + 1,
        };

    /// <summary>The notice of such a node before it knows a cluster.</summary>
    public static PaxosPeer Peer(PaxosSetup setup, PeerPresence presence = PeerPresence.Present)
    {
        var foundation = new BootstrapVote(setup);
        return new PaxosPeer(setup.Self.Id, setup.Address, presence, new PaxosAnnouncement
        {
            ReplicaId = setup.Acceptor.ReplicaId,
            IsDurable = setup.IsDurable,
            OffersVote = setup.OffersVote,
            IsObserver = !setup.OffersVote,
            BootstrapList = foundation.OwnIndex >= 0 ? foundation.List!.Id : Guid.Empty,
            BootstrapIndex = foundation.OwnIndex,
            InferredBootstrapList = foundation.InferredId,
            Expect = setup.Bootstrap.Expected,
        });
    }

    public static PaxosPeer Peer(int node, BootstrapPlan plan) => Peer(Founder(node, plan));

    public static PaxosPeer Knows(this PaxosPeer peer, HistoryId historyId) => peer with { Announcement = peer.Announcement! with { HistoryId = historyId } };

    public static PaxosPeer Silent(int node) => new(Acceptor(node).Node, Endpoint(node), PeerPresence.Present, null);
}
