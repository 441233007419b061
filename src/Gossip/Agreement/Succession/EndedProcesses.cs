namespace Gossip.Agreement;

/// <summary>
/// Proves that the only voter has ended together with its store, among nodes on one machine. A node announces its store after it has bound its port, and keeps
/// that port until it ends. So a store in memory is gone once its port is free.
/// </summary>
internal sealed class EndedProcesses(AgreementContext context)
{
    /// <summary>The stores that are gone. They are remembered, because another process may take the port.</summary>
    private readonly HashSet<Guid> _gone = [];

    /// <summary>Whether to keep checking. A paused process can end at any time, and gossip reports no change then.</summary>
    public bool IsWatching => context.Setup.Bootstrap.Loopback is not null && context.Configuration is { Acceptors.Length: 1 } && !context.IsQuorate;

    /// <summary>
    /// Gets the members, of which those that have ended count as having left. That needs the end of all dead members that may vote. Each node here creates a
    /// successor alone, so a member that is only paused could create a second one.
    /// </summary>
    public IReadOnlyDictionary<NodeId, AgreementPeer> MarkAsLeft()
    {
        if (!IsWatching)
        {
            _gone.Clear();
            return context.Peers;
        }

        var (peers, haveAllEnded) = (new Dictionary<NodeId, AgreementPeer>(context.Peers), true);
        foreach (var peer in context.Peers.Values.Where(static peer => peer.Presence == PeerPresence.Dead))
        {
            var notice = peer.Notice ?? peer.TableNotice;
            if (notice is not null && IsGone(peer, notice))
            {
                peers[peer.Id] = peer with { Presence = PeerPresence.Left, Notice = notice };
            }
            else
            {
                haveAllEnded &= notice?.IsObserver ?? IsFree(peer);
            }
        }

        return haveAllEnded ? peers : context.Peers;
    }

    private bool IsGone(AgreementPeer peer, AgreementNotice notice) =>
        !notice.IsDurable && notice.Loopback != Guid.Empty && notice.Loopback == context.Setup.Bootstrap.Loopback!.Id
        && (_gone.Contains(notice.ReplicaId) || (IsFree(peer) && _gone.Add(notice.ReplicaId)));

    private bool IsFree(AgreementPeer peer) =>
        peer.Address.IsLoopback && (peer.Address == context.Setup.Address || context.Setup.Bootstrap.Loopback!.IsFree(peer.Address));
}
