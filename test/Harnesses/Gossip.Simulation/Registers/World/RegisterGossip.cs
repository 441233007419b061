using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>
/// The gossip of a node. It spreads all known notices, and considers a node dead that was silent for a while. So its view is late, and sometimes
/// wrong.
/// </summary>
internal sealed class RegisterGossip(RegisterWorld world, RegisterNode node)
{
    public static readonly TimeSpan Period = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly SortedDictionary<int, Heard> _heard = [];
    private readonly HashSet<int> _refusing = [];
    private long _beat;

    /// <summary>Sends all known notices to a node.</summary>
    public void Tell()
    {
        _heard[node.Index] = new Heard(node.Life, ++_beat, node.Announcement, world.Now);
        var told = _heard.ToArray();
        var to = world.Random.Next(world.Nodes.Count);
        if (to != node.Index)
        {
            world.Network.Send(node.Index, to, other => other.Gossip.Hear(told));
        }

        node.OnPeers();
    }

    /// <summary>The other members in the view of this node.</summary>
    public IEnumerable<PaxosPeer> Peers()
    {
        foreach (var (index, heard) in _heard)
        {
            if (index != node.Index)
            {
                var presence = world.Now - heard.At < Patience.Ticks ? PeerPresence.Present : PeerPresence.Dead;
                var peer = new PaxosPeer(world.Nodes[index].Id, world.Nodes[index].Address, presence, heard.Announcement);
                yield return world.Bug.See(peer with { IsRefusing = !peer.IsPresent && _refusing.Contains(index) });
            }
        }
    }

    public void OnRefused(int index) => _refusing.Add(index);

    private void Hear(IEnumerable<KeyValuePair<int, Heard>> told)
    {
        foreach (var (index, heard) in told)
        {
            if (index != node.Index && (!_heard.TryGetValue(index, out var known) || (known.Life, known.Beat).CompareTo((heard.Life, heard.Beat)) < 0))
            {
                _heard[index] = heard with { At = world.Now };
                _refusing.Remove(index);
            }
        }
    }

    private sealed record Heard(int Life, long Beat, PaxosAnnouncement? Announcement, long At);
}
