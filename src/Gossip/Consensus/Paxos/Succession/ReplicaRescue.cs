using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Keeps a register alive among nodes whose copies end with their processes. Without a majority, they fetch the latest copy from each other. A
/// stopping node waits until a staying one has its copy. Pure (no I/O or clocks).
/// </summary>
internal sealed class ReplicaRescue(PaxosContext context, LocalCopy localCopy)
{
    /// <summary>The most members to ask: those that keep a copy, and as many that a rollout may have added beside them.</summary>
    private const int MaxPartners = 2 * VoterPolicy.LargeCluster;

    private Instant _nextSearch;
    private bool _isHandedOver;

    public RegisterCopySearch? Search { get; private set; }

    /// <summary>Whether this node must not stop yet, because the members that stay may lack its copy.</summary>
    public bool HoldsUpStop => !context.Setup.IsDurable && context.NeedsSpareCopies && !_isHandedOver;

    /// <summary>Whether this node should fetch a copy, and has not begun. A spare node makes no periodic checks until then.</summary>
    public bool MustBegin => Search is null && !_isHandedOver && MustFetch;

    public bool IsActive => Search is not null || localCopy.Rescued is not null;

    private bool MustFetch => context is { IsQuorate: false, NeedsSpareCopies: true, KeepsCopy: true };

    public void Check(Instant now, bool isStopping)
    {
        if (!isStopping)
        {
            _isHandedOver = false;
        }

        var needsSearch = isStopping ? HoldsUpStop : MustFetch;
        if (!needsSearch)
        {
            End();
            return;
        }

        if (Search is null || IsOutdated(now, Search))
        {
            Search = localCopy.BeginSearch(now);
            Search.SkipsSilent = true;
            _nextSearch = now + context.Setup.QuorumRecoveryTiming.RetryInterval;
        }

        var partners = context.Peers.Values
            .Where(IsPartner)
            .OrderByDescending(peer => context.Configuration!.HasVoterOn(peer.Id))
            .ThenBy(static peer => peer.Id)
            .Take(MaxPartners)
            .ToList();
        var best = Search.Update(now, partners, context.Outbox.Requests, fetch: !isStopping);
        if (best is { Value: not null } && best.From != context.Setup.Acceptor)
        {
            localCopy.Rescued = best;
        }

        _isHandedOver = isStopping && IsHandedOver(partners, Search.Copies.ToDictionary(static copy => copy.From.Node));
    }

    private void End()
    {
        Search = null;

        // A successor can begin with its creator as the only voter. The rescued copy is kept until the successor has a second copy.
        var hasSecondCopy = context.Configuration?.Acceptors.Length > 1 || context.Acceptor.Register == context.Client.Register;
        if (context.IsQuorate && hasSecondCopy)
        {
            localCopy.Rescued = null;
        }
    }

    private bool IsOutdated(Instant now, RegisterCopySearch search) =>
        search.Incarnation != context.HistoryId.Incarnation || (now >= _nextSearch && !search.ExpectsAnswer(now));

    /// <summary>Whether a member exchanges copies with this node. It must use the same register, or be about to: it has none, or an older one.</summary>
    private bool IsPartner(PaxosPeer peer)
    {
        if (!peer.IsPresent || (peer.Announcement ?? peer.TableAnnouncement) is not { IsObserver: false })
        {
            return false;
        }

        return peer.Announcement?.HistoryId is not { IsNone: false } theirs || theirs == context.HistoryId || theirs.Ordinal < context.HistoryId.Ordinal;
    }

    private bool IsHandedOver(List<PaxosPeer> partners, Dictionary<NodeId, RegisterCopy> copies)
    {
        var own = copies[context.Setup.Self.Id];
        var staying = partners.Where(static peer => (peer.Announcement ?? peer.TableAnnouncement)!.OffersVote)
            .Select(peer => copies.GetValueOrDefault(peer.Id)).Where(static copy => copy?.IsLeaving != true).ToList();
        return own.Position == Position.None || staying.Count == 0 || staying.Exists(copy => copy?.Rank.CompareTo(own.Rank) >= 0);
    }
}
