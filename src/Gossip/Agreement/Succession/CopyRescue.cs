namespace Gossip.Agreement;

/// <summary>
/// Keeps a register alive among nodes whose copies end with their processes. Without a majority, they fetch the latest copy from each other. A
/// stopping node waits until a staying one has its copy. Pure (no I/O or clocks).
/// </summary>
internal sealed class CopyRescue(AgreementContext context, LocalCopy localCopy)
{
    /// <summary>The most members to ask: those that keep a copy, and as many that a rollout may have added beside them.</summary>
    private const int MaxPartners = 2 * VoterPolicy.LargeCluster;

    private long _nextSearch;
    private bool _isHandedOver;

    public RegisterCopySearch? Search { get; private set; }

    /// <summary>Whether a stop of this node may lose the latest copy beside a member that stays.</summary>
    public bool HoldsUpStop => !context.Setup.IsDurable && context.NeedsSpareCopies && !_isHandedOver;

    /// <summary>Whether this node should fetch a copy, and has not begun. A spare node makes no periodic checks until then.</summary>
    public bool MustBegin => Search is null && !_isHandedOver && MustFetch;

    public bool IsActive => Search is not null || localCopy.Rescued is not null;

    private bool MustFetch => context is { IsQuorate: false, NeedsSpareCopies: true, KeepsCopy: true };

    public void Check(long now, bool isStopping)
    {
        _isHandedOver &= isStopping;
        if (!(isStopping ? HoldsUpStop : MustFetch))
        {
            // The creator of a successor is its only voter at first.
            var isReplaced = context.Configuration?.Acceptors.Length > 1 || context.Acceptor.Register == context.Client.Register;
            (Search, localCopy.Rescued) = (null, context.IsQuorate && isReplaced ? null : localCopy.Rescued);
            return;
        }

        if (Search?.Incarnation != context.HistoryId.Incarnation || (now >= _nextSearch && (Search.Awaited is null || Search.IsStalled(now))))
        {
            (Search, _nextSearch) = (localCopy.BeginSearch(now), now + context.Setup.SuccessionTiming.RetryInterval.Ticks);
            Search.SkipsSilent = true;
        }

        var partners = context.Peers.Values.Where(IsPartner)
            .OrderByDescending(peer => context.Configuration!.HasVoterOn(peer.Id)).ThenBy(static peer => peer.Id).Take(MaxPartners).ToList();
        var best = Search.Update(now, partners, context.Outbox.Requests, fetch: !isStopping);
        if (best is { Value: not null } && best.From != context.Setup.Acceptor)
        {
            localCopy.Rescued = best;
        }

        _isHandedOver = isStopping && IsHandedOver(partners, Search.Copies.ToDictionary(static copy => copy.From.Node));
    }

    /// <summary>A member of another register fetches no copy of this one, unless it is about to follow.</summary>
    private bool IsPartner(AgreementPeer peer) => peer.IsPresent && (peer.Notice ?? peer.TableNotice) is { IsObserver: false }
        && (peer.Notice?.HistoryId is not { IsNone: false } theirs || theirs == context.HistoryId || theirs.Ordinal < context.HistoryId.Ordinal);

    private bool IsHandedOver(List<AgreementPeer> partners, Dictionary<NodeId, RegisterCopy> copies)
    {
        var own = copies[context.Setup.Self.Id];
        var staying = partners.Where(static peer => (peer.Notice ?? peer.TableNotice)!.OffersVote)
            .Select(peer => copies.GetValueOrDefault(peer.Id)).Where(static copy => copy?.IsLeaving != true).ToList();
        return own.Position == Position.None || staying.Count == 0 || staying.Exists(copy => copy?.Rank.CompareTo(own.Rank) >= 0);
    }
}
