using Gossip.Paxos;

namespace Gossip.Simulation.Coordination;

/// <summary>The members that a node knows by gossip.</summary>
internal sealed class CoordinationGossip(CoordinationWorld world, CoordinationNode node)
{
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(300);
    private static readonly long Patience = TimeSpan.FromSeconds(2).Ticks;

    private readonly Dictionary<int, (PaxosPeer Peer, long At)> _heard = [];

    /// <summary>Gets the present state of each other node that can be reached, and the last known state of the rest.</summary>
    public IEnumerable<PaxosPeer> Peers()
    {
        foreach (var other in world.Nodes.Where(other => other != node && other.Life > 0))
        {
            if (other is { IsUp: true, IsPaused: false } && !world.IsCut(other.Index, node.Index))
            {
                _heard[other.Index] = (new PaxosPeer(other.Id, other.Address, PeerPresence.Present, other.Announcement), world.Now);
            }

            if (_heard.TryGetValue(other.Index, out var heard))
            {
                yield return world.Now - heard.At < Patience ? heard.Peer : heard.Peer with { Presence = PeerPresence.Dead };
            }
        }
    }
}
