using System.Collections.Immutable;

namespace Gossip.Paxos;

/// <summary>
/// Determines whether a register can never decide again, because a majority of its current acceptors is permanently lost. Only an acceptor's own node can prove
/// that the acceptor is lost. The node does so by reporting a different replica id, or by leaving while its storage is only in memory. A node that is merely
/// unreachable proves nothing, but see <see cref="ProcessExitProof"/> and <see cref="UnlistedVoters"/>. Pure (no I/O or clocks).
/// </summary>
/// <param name="Lost">The acceptors that are provably lost.</param>
/// <param name="IsProven">Whether the provably lost acceptors are a majority.</param>
/// <param name="IsSuspected">
/// Whether a majority may be lost, even if that is not proven yet. The proof can lag, because a node with new storage must first learn that its previous
/// replica id was a voter.
/// </param>
/// <param name="Unreachable">
/// The unreachable nodes that are able to vote. They may be on a newer list of acceptors that this node does not know of. Empty unless the loss is proven.
/// </param>
internal sealed record QuorumLoss(ImmutableArray<AcceptorId> Lost, bool IsProven, bool IsSuspected, ImmutableArray<PaxosPeer> Unreachable)
{
    public static QuorumLoss None { get; } = new([], IsProven: false, IsSuspected: false, []);

    /// <summary>For how long the proof has held.</summary>
    public TimeSpan ProvenFor { get; init; }

    /// <summary>Whether this node's acceptor has left the current epoch for a successor, and no majority is present. That needs no further proof.</summary>
    public bool HasVotedForSuccessor { get; init; }

    /// <summary>A present member that is still opening its storage, which may have the latest copy or a newer list of acceptors.</summary>
    public PaxosPeer? Opening { get; init; }

    /// <summary>Assesses the loss from what this node knows.</summary>
    public static QuorumLoss Assess(
        Configuration configuration,
        Guid incarnation,
        AcceptorId self,
        IReadOnlyDictionary<NodeId, PaxosPeer> peers,
        Func<AcceptorId, bool>? isUnlisted = null)
    {
        ImmutableArray<AcceptorId> lost =
            [.. configuration.Acceptors.Where(voter => IsLost(voter, peer => peer.HasLost(voter, incarnation, configuration.Epoch)))];
        var isProven = lost.Length >= configuration.Majority;
        var isSuspected = isProven || configuration.Acceptors.Count(voter => IsLost(voter, peer => peer.MayHaveLost(voter))) >= configuration.Majority;
        var holders = isProven ? peers.Values.Where(MayHaveCopy).ToList() : [];
        return new QuorumLoss(lost, isProven, isSuspected, [.. holders.Where(static peer => !peer.IsPresent)])
        {
            Opening = holders.Find(static peer => peer is { IsPresent: true, Announcement: null }),
        };

        bool MayHaveCopy(PaxosPeer peer) => peer.Announcement is { } announcement
            ? announcement.OffersVote && !peer.HasLeftWithoutStorage && isUnlisted?.Invoke(new(peer.Id, announcement.ReplicaId)) != true
            : peer.MayHaveUnopenedCopy(configuration);

        bool IsLost(AcceptorId voter, Func<PaxosPeer, bool> showsLoss)
        {
            if (voter.Node == self.Node)
            {
                return voter != self;
            }

            var isAnnounced = peers.TryGetValue(voter.Node, out var peer) && showsLoss(peer);
            return isAnnounced || isUnlisted?.Invoke(voter) == true;
        }
    }

    /// <summary>
    /// Whether a majority of the acceptors is present and votes in the register of <paramref name="historyId"/>. An acceptor does not count if it has withdrawn
    /// its offer to vote. It does so when it is leaving, when its storage has failed, or when it votes for a register that replaces this one.
    /// </summary>
    public static bool IsQuorate(Configuration configuration, HistoryId historyId, AcceptorId self, IReadOnlyDictionary<NodeId, PaxosPeer> peers) =>
        configuration.Acceptors.Count(voter => voter == self || Serves(voter, historyId, peers)) >= configuration.Majority;

    /// <summary>Whether an acceptor of another node is present and votes in the register of <paramref name="historyId"/>.</summary>
    public static bool Serves(AcceptorId voter, HistoryId historyId, IReadOnlyDictionary<NodeId, PaxosPeer> peers) =>
        peers.GetValueOrDefault(voter.Node) is { IsPresent: true, Announcement: { OffersVote: true } announcement }
        && announcement.ReplicaId == voter.ReplicaId
        && announcement.HistoryId.Incarnation == historyId.Incarnation;
}
