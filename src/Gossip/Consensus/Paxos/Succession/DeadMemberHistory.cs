using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Finds the members that were already gone while the register had its majority. They cannot have become voters since, so a succession neither waits for
/// them nor counts them. Nodes that have restarted since learn of them from the others' announcements. Pure (no I/O or clocks).
/// </summary>
internal sealed class DeadMemberHistory(PaxosContext context)
{
    /// <summary>The most members in an announcement, whose size limit is shared with the user's metadata.</summary>
    public const int MaxAnnounced = 16;

    /// <summary>Gossip can report the members of one failure this far apart.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(10);

    private Dictionary<AcceptorId, Instant> _goneSince = [];
    private Instant _quorateAt = Instant.LongAgo;
    private bool _isQuorate;

    /// <summary>The members that this node itself has seen die. The same array is returned until they change.</summary>
    public ImmutableArray<AcceptorId> Witnessed { get; private set; } = [];

    public void Update(Instant now)
    {
        // The majority that the last update saw has lasted until now.
        if (_isQuorate)
        {
            _quorateAt = now;
        }

        _isQuorate = context.IsQuorate;
        _goneSince = context.Peers.Values.Where(peer => MayBeLeftOut(peer) && !MayHaveBetterCopy(peer)).Select(AcceptorOf)
            .ToDictionary(acceptor => acceptor, acceptor => _goneSince.GetValueOrDefault(acceptor, now));
        var earlier = _goneSince.Where(gone => gone.Value + Margin <= _quorateAt).Select(static gone => gone.Key).Take(MaxAnnounced).ToList();
        if (!earlier.SequenceEqual(Witnessed))
        {
            Witnessed = [.. earlier];
        }
    }

    public bool Contains(PaxosPeer peer) => MayBeLeftOut(peer) && (Witnessed.Contains(AcceptorOf(peer)) || IsReportedByOthers(AcceptorOf(peer)));

    private static AcceptorId AcceptorOf(PaxosPeer peer) => new(peer.Id, peer.Announcement!.ReplicaId);

    private bool IsReportedByOthers(AcceptorId gone) => context.Peers.Values.Any(other =>
        other is { IsPresent: true, Announcement: { } announcement } && announcement.HistoryId == context.HistoryId && announcement.GoneEarlier.Contains(gone));

    private static bool MayBeLeftOut(PaxosPeer peer) => peer is { Presence: PeerPresence.Dead, Announcement.IsDurable: false };

    private bool MayHaveBetterCopy(PaxosPeer peer)
    {
        var isOwnCopyCurrent = context.IsVoter || context.IsStandby;
        return !isOwnCopyCurrent && context.Configuration!.HasVoterOn(peer.Id);
    }
}
