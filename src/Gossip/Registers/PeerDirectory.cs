using Gossip.Agreement;

namespace Gossip.Registers;

/// <summary>
/// Extracts from a cluster view what the other members announce about a replicated register (the table or the lock store). Each member's
/// <see cref="AgreementNotice"/> is decoded once and cached. Not thread-safe.
/// </summary>
internal sealed class PeerDirectory(RegisterFacts keys)
{
    private readonly Dictionary<NodeId, (ClusterMember Member, AgreementPeer Peer)> _known = [];

    public static AgreementNotice? ReadNotice(ClusterMember member, string key) =>
        member.SystemMetadata.TryGet(key, out byte[]? bytes) && bytes is not null
            ? AgreementNotice.Read(bytes)
            : null;

    /// <summary>Reads the peers. If the register's state is large, a member that could not hold it counts as an observer, whatever it offers.</summary>
    public IReadOnlyList<AgreementPeer> Read(ClusterView view, bool isLarge = false)
    {
        List<AgreementPeer> peers = new(view.Members.Length);
        foreach (var member in view.Members)
        {
            if (!member.IsLocal)
            {
                if (!_known.TryGetValue(member.Id, out var known) || !ReferenceEquals(known.Member, member))
                {
                    known = (member, CreatePeer(member, known.Member, known.Peer));
                    _known[member.Id] = known;
                }

                peers.Add(isLarge && known.Peer.Notice is { } notice && !member.Abilities.UsesLargeStore
                    ? known.Peer with { Notice = notice with { OffersVote = false, IsObserver = true } }
                    : known.Peer);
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

    private AgreementPeer CreatePeer(ClusterMember member, ClusterMember? previousMember, AgreementPeer? previousPeer)
    {
        var (notice, tableNotice) = previousMember is not null && ReferenceEquals(previousMember.SystemMetadata, member.SystemMetadata)
            ? (previousPeer!.Notice, previousPeer.TableNotice)
            : Decode(member);
        var presence = member.IsPresent ? PeerPresence.Present : member.State == MemberState.Left ? PeerPresence.Left : PeerPresence.Dead;
        var height = member.SystemMetadata.TryGet(keys.Height, out ulong version) && version <= long.MaxValue
            ? (long)version
            : 0;
        var isRefusing = presence == PeerPresence.Dead && member.Verdict is MemberVerdict.Refusing or MemberVerdict.Ended;
        return new AgreementPeer(member.Id, member.Endpoint, presence, notice, height) { TableNotice = tableNotice, IsRefusing = isRefusing };
    }

    private (AgreementNotice? Notice, AgreementNotice? TableNotice) Decode(ClusterMember member) =>
        ReadNotice(member, keys.Notice) is { } notice ? (notice, null)
            : keys.TableNotice is { } table && member.Abilities.UsesStore ? (null, ReadNotice(member, table))
            : default;
}
