using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>
/// Finds the members that were already gone while the register had its majority. The voters could not give them a seat, so a succession neither waits for
/// them nor counts them. Nodes that have restarted since learn of them from the others' notices. Pure (no I/O or clocks).
/// </summary>
internal sealed class EarlierDeaths(AgreementContext context)
{
    /// <summary>The most members in a notice, which shares its room with the user's metadata.</summary>
    public const int MaxAnnounced = 16;

    /// <summary>Gossip can report the members of one failure this far apart.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(10);

    private Dictionary<AcceptorId, long> _goneSince = [];
    private long _quorateAt = long.MinValue;
    private bool _isQuorate;

    /// <summary>The members that this node has seen go itself. The same array is returned until they change.</summary>
    public ImmutableArray<AcceptorId> Witnessed { get; private set; } = [];

    public void Update(long now)
    {
        (_quorateAt, _isQuorate) = (_isQuorate ? now : _quorateAt, context.IsQuorate);
        _goneSince = context.Peers.Values.Where(peer => MayBeLeftOut(peer) && !MayHaveBetterCopy(peer)).Select(AcceptorOf)
            .ToDictionary(acceptor => acceptor, acceptor => _goneSince.GetValueOrDefault(acceptor, now));
        var earlier = _goneSince.Where(gone => gone.Value + Margin.Ticks <= _quorateAt).Select(static gone => gone.Key).Take(MaxAnnounced).ToList();
        Witnessed = earlier.SequenceEqual(Witnessed) ? Witnessed : [.. earlier];
    }

    public bool Contains(AgreementPeer peer) => MayBeLeftOut(peer) && (Witnessed.Contains(AcceptorOf(peer)) || context.Peers.Values.Any(other =>
        other is { IsPresent: true, Notice: { } notice } && notice.HistoryId == context.HistoryId && notice.GoneEarlier.Contains(AcceptorOf(peer))));

    private static AcceptorId AcceptorOf(AgreementPeer peer) => new(peer.Id, peer.Notice!.ReplicaId);

    private bool MayHaveBetterCopy(AgreementPeer peer) =>
        !context.IsVoter && !context.IsStandby && (peer.Notice!.IsDurable || context.Configuration!.HasVoterOn(peer.Id));

    /// <summary>A voter with a data directory is still awaited, because it may bring the last copy back.</summary>
    private bool MayBeLeftOut(AgreementPeer peer) => peer is { IsPresent: false, Notice: { } notice }
        && (notice.IsDurable ? context.Configuration?.Contains(AcceptorOf(peer)) == false : peer.Presence == PeerPresence.Dead);
}
