using Gossip.Paxos;
using Gossip.Silos;

namespace Gossip.PaxosHost;

/// <summary>
/// Extracts from a cluster view what the other members announce about a replicated register (the table or the lock store). Each member's
/// <see cref="PaxosAnnouncement"/> is decoded once and cached. Not thread-safe.
/// </summary>
internal sealed class PeerDirectory(RegisterGossipKeys keys)
{
    private readonly Dictionary<NodeId, (ClusterMember Member, PaxosPeer Peer)> _known = [];

    public static PaxosAnnouncement? ReadAnnouncement(ClusterMember member, string key) =>
        member.SystemMetadata.TryGet(key, out byte[]? bytes) && bytes is not null
            ? PaxosAnnouncement.Read(bytes)
            : null;

    public IReadOnlyList<PaxosPeer> Read(ClusterView view)
    {
        List<PaxosPeer> peers = new(view.Members.Length);
        foreach (var member in view.Members)
        {
            if (!member.IsLocal)
            {
                peers.Add(GetPeer(member));
            }
        }

        if (_known.Count > peers.Count)
        {
            foreach (var forgotten in _known.Keys.Where(id => view.Find(id) is null).ToArray())
            {
                _known.Remove(forgotten);
            }
        }

        return peers;
    }

    private PaxosPeer GetPeer(ClusterMember member)
    {
        if (_known.TryGetValue(member.Id, out var known) && ReferenceEquals(known.Member, member))
        {
            return known.Peer;
        }

        var peer = CreatePeer(member, known.Member, known.Peer);
        _known[member.Id] = (member, peer);
        return peer;
    }

    private PaxosPeer CreatePeer(ClusterMember member, ClusterMember? previousMember, PaxosPeer? previousPeer)
    {
        var (announcement, tableAnnouncement) = previousMember is not null && ReferenceEquals(previousMember.SystemMetadata, member.SystemMetadata)
            ? (previousPeer!.Announcement, previousPeer.TableAnnouncement)
            : Decode(member);
        var presence = member switch
        {
            { IsPresent: true } => PeerPresence.Present,
            { State: MemberState.Left } => PeerPresence.Left,
            _ => PeerPresence.Dead,
        };
        var height = member.SystemMetadata.TryGet(keys.Height, out ulong version) && version <= long.MaxValue
            ? (long)version
            : 0;
        var isRefusing = presence == PeerPresence.Dead && member.Verdict is MemberVerdict.Refusing or MemberVerdict.Ended;
        return new PaxosPeer(member.Id, member.Endpoint, presence, announcement, height)
        {
            TableAnnouncement = tableAnnouncement,
            IsRefusing = isRefusing,
            HasAnnouncedStop = MinorityShutdown.IsAnnounced(member),
            IsStarting = SiloMetadata.MayFailToStart(member),
        };
    }

    private (PaxosAnnouncement? Announcement, PaxosAnnouncement? TableAnnouncement) Decode(ClusterMember member)
    {
        if (ReadAnnouncement(member, keys.Announcement) is { } announcement)
        {
            return (announcement, null);
        }

        return keys.TableAnnouncement is { } table ? (null, ReadAnnouncement(member, table)) : default;
    }
}
