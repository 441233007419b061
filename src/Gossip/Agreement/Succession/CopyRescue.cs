namespace Gossip.Agreement;

/// <summary>
/// Keeps a register alive among listed nodes whose copies end with their processes. Without a majority, they fetch the latest copy from each other. A
/// stopping node waits until a staying one has its copy. Pure (no I/O or clocks).
/// </summary>
internal sealed class CopyRescue(AgreementContext context, LocalCopy localCopy)
{
    private long _nextSearch;
    private bool _isHandedOver;

    public RegisterCopySearch? Search { get; private set; }

    /// <summary>Whether a stop of this node may lose the latest copy beside a member that stays.</summary>
    public bool HoldsUpStop => context.IsListedInMemory && !_isHandedOver;

    public void Check(long now, bool isStopping)
    {
        _isHandedOver &= isStopping;
        if (!context.IsListedInMemory || _isHandedOver || !(isStopping || (!context.IsQuorate && context.KeepsCopy)))
        {
            // The creator of a successor is its only voter at first.
            var isReplaced = context.Configuration?.Acceptors.Length > 1 || context.Acceptor.Register == context.Client.Register;
            (Search, localCopy.Rescued) = (null, context.IsQuorate && isReplaced ? null : localCopy.Rescued);
            return;
        }

        if (Search?.Incarnation != context.Lineage.Incarnation || (now >= _nextSearch && (Search.Awaited is null || Search.IsStalled(now))))
        {
            (Search, _nextSearch) = (localCopy.BeginSearch(now), now + context.Setup.SuccessionTiming.RetryInterval.Ticks);
            Search.SkipsSilent = true;
        }

        var best = Search.Update(now, context.Peers.Values, context.Outbox.Requests, fetch: !isStopping);
        if (best is { Value: not null } && best.From != context.Setup.Acceptor)
        {
            localCopy.Rescued = best;
        }

        _isHandedOver = isStopping && IsHandedOver(Search.Copies.ToDictionary(static copy => copy.From.Node));
    }

    private bool IsHandedOver(Dictionary<NodeId, RegisterCopy> copies)
    {
        var own = copies[context.Setup.Self.Id];
        var staying = context.Peers.Values.Where(static peer => peer.IsPresent && (peer.Notice ?? peer.TableNotice)?.OffersVote == true)
            .Select(peer => copies.GetValueOrDefault(peer.Id)).Where(static copy => copy?.IsLeaving != true).ToList();
        return own.Position == Position.None || staying.Count == 0 || staying.Exists(copy => copy?.Rank.CompareTo(own.Rank) >= 0);
    }
}
