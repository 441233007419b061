namespace Gossip.Paxos;

/// <summary>
/// Proves that the only voter has ended together with its storage, among nodes on one machine. A node announces its replica id after it has bound its port, and
/// keeps that port until it ends. So storage in memory is gone once its port is free.
/// </summary>
/// <remarks>
/// This node must bind the dead voter's port itself, because a refused connection rules out neither a pause nor a firewall. To rule out a forwarded port, both
/// nodes must announce the same kernel and network namespace, or outside Linux the same machine name.
/// </remarks>
internal sealed class ProcessExitProof(PaxosContext context)
{
    /// <summary>The replica ids of the ended processes. They are remembered, because another process may take the port.</summary>
    private readonly HashSet<Guid> _gone = [];

    /// <summary>Whether to keep checking. A paused process can end at any time, and gossip reports no change then.</summary>
    public bool IsWatching => context.Setup.Bootstrap.Loopback is not null && context.Configuration is { Acceptors.Length: 1 } && !context.IsQuorate;

    /// <summary>
    /// Gets the members, with the ended ones marked as left. None is marked until all dead members that may vote have ended. In this mode a node creates a
    /// successor alone, so a member that is only paused could create a second one.
    /// </summary>
    public IReadOnlyDictionary<NodeId, PaxosPeer> MarkAsLeft()
    {
        if (!IsWatching)
        {
            _gone.Clear();
            return context.Peers;
        }

        var peers = new Dictionary<NodeId, PaxosPeer>(context.Peers);
        var haveAllEnded = true;
        foreach (var peer in context.Peers.Values.Where(static peer => peer.Presence == PeerPresence.Dead))
        {
            var announcement = peer.Announcement ?? peer.TableAnnouncement;
            if (announcement is not null && IsGone(peer, announcement))
            {
                peers[peer.Id] = peer with { Presence = PeerPresence.Left, Announcement = announcement };
            }
            else
            {
                haveAllEnded &= announcement?.IsObserver ?? IsFree(peer);
            }
        }

        return haveAllEnded ? peers : context.Peers;
    }

    private bool IsGone(PaxosPeer peer, PaxosAnnouncement announcement)
    {
        if (announcement.IsDurable || !IsOnThisMachine(announcement))
        {
            return false;
        }

        if (!_gone.Contains(announcement.ReplicaId) && IsFree(peer))
        {
            _gone.Add(announcement.ReplicaId);
        }

        return _gone.Contains(announcement.ReplicaId);
    }

    private bool IsOnThisMachine(PaxosAnnouncement announcement) =>
        announcement.Loopback != Guid.Empty && announcement.Loopback == context.Setup.Bootstrap.Loopback!.Id;

    private bool IsFree(PaxosPeer peer) =>
        peer.Address.IsLoopback && (peer.Address == context.Setup.Address || context.Setup.Bootstrap.Loopback!.IsFree(peer.Address));
}
