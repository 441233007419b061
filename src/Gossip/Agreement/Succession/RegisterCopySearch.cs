using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>
/// Asks the members for their copies of a register, and fetches the latest one. The result includes every chosen (committed) change that a reachable member
/// still has. It may also include changes that were accepted but never chosen, which are then treated as chosen. Pure (no I/O or clocks).
/// </summary>
internal sealed class RegisterCopySearch(Guid incarnation, ulong tag, SuccessionTiming timing, RegisterCopy own)
{
    private readonly HashSet<NodeId> _asked = [];
    private readonly Dictionary<NodeId, RegisterCopy> _copies = new() { [own.From.Node] = own };
    private RegisterCopy? _best;
    private long _height = own.Height;
    private long _startedAt = long.MinValue;
    private long _retryAt;
    private long _fetchDeadline;

    /// <summary>The incarnation of the register.</summary>
    public Guid Incarnation => incarnation;

    /// <summary>The answers so far, the latest copy first.</summary>
    public ImmutableArray<RegisterCopy> Copies => [.. _copies.Values.OrderByDescending(reported => reported.Rank).ThenBy(reported => reported.From.Node)];

    /// <summary>Whether all members have answered, or the wait for them has timed out.</summary>
    public bool IsSurveyComplete { get; private set; }

    /// <summary>Handles an answer. Returns false when it does not belong to this search.</summary>
    public bool OnReply(RegisterCopy copy)
    {
        if (copy.Tag != tag || !_asked.Contains(copy.From.Node))
        {
            return false;
        }

        _copies[copy.From.Node] = copy;
        _height = Math.Max(_height, copy.Height);
        return true;
    }

    /// <summary>Handles a chunk of a large state. While chunks arrive, the search does not fall back to an older copy.</summary>
    public void OnProgress(long now) => _fetchDeadline = now + timing.CopyTimeout.Ticks;

    /// <summary>Continues the search, and sends the next requests.</summary>
    /// <param name="now">The time.</param>
    /// <param name="peers">The other members.</param>
    /// <param name="requests">Receives the requests.</param>
    /// <param name="fetch">Whether to also fetch the value of the latest copy.</param>
    /// <returns>
    /// The latest copy with its value, or an answer without a value if no member has a copy. Null while the search is in progress, and whenever
    /// <paramref name="fetch"/> is false.
    /// </returns>
    public RegisterCopy? Update(long now, IReadOnlyCollection<AgreementPeer> peers, List<(NodeId To, AcceptorRequest Request)> requests, bool fetch)
    {
        _startedAt = _startedAt == long.MinValue ? now : _startedAt;
        var silent = peers.Where(peer => peer is { IsPresent: true, Notice: not null } && !_copies.ContainsKey(peer.Id)).ToList();
        IsSurveyComplete |= silent.Count == 0 || now - _startedAt >= timing.CopyTimeout.Ticks;
        var isDue = now >= _retryAt;
        _retryAt = isDue ? now + timing.RetryInterval.Ticks : _retryAt;
        if (!IsSurveyComplete)
        {
            foreach (var peer in silent.Where(_ => isDue))
            {
                Ask(peer.Id, peer.Notice!.Store, wantsValue: false, requests);
            }

            return null;
        }

        return fetch ? Fetch(now, isDue, requests) : null;
    }

    /// <summary>The greatest height (version number) of the state that any member has seen.</summary>
    public long Height => _height;

    private RegisterCopy? Fetch(long now, bool isDue, List<(NodeId To, AcceptorRequest Request)> requests)
    {
        var latest = Copies[0];
        if (latest.Value is not null || latest.Position == Position.None)
        {
            return latest;
        }

        if (_best is null || _best.From != latest.From)
        {
            (_best, _fetchDeadline, isDue) = (latest, now + timing.CopyTimeout.Ticks, true);
        }

        if (now >= _fetchDeadline)
        {
            _copies.Remove(latest.From.Node); // the member did not send its value in time, so the next best copy is used
            _asked.Remove(latest.From.Node);
            return null;
        }

        if (isDue)
        {
            Ask(latest.From.Node, latest.From.Store, wantsValue: true, requests);
        }

        return null;
    }

    private void Ask(NodeId node, Guid store, bool wantsValue, List<(NodeId To, AcceptorRequest Request)> requests)
    {
        _asked.Add(node);
        requests.Add((node, new RegisterCopyRequest(wantsValue) { Register = new RegisterId(incarnation, 0), To = new AcceptorId(node, store), Tag = tag }));
    }
}
