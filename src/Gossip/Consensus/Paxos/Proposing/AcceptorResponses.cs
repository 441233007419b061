using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Tracks which acceptors are not answering a proposer's requests, and since when. This silence is the only sign of a process whose disk hangs. Pure (no I/O
/// or clocks).
/// </summary>
internal sealed class AcceptorResponses
{
    /// <summary>
    /// How long an acceptor still counts as silent after the last request to it, as a multiple of the silence timeout. The limit is needed because the
    /// silence may be just one lost reply.
    /// </summary>
    private const int SilenceExpiryFactor = 3;

    private readonly Dictionary<AcceptorId, (Instant Since, Instant Last)> _unanswered = [];

    public void OnRequest(AcceptorId acceptor, Instant now) =>
        _unanswered[acceptor] = (_unanswered.TryGetValue(acceptor, out var before) ? before.Since : now, now);

    public void OnReply(AcceptorId acceptor) => _unanswered.Remove(acceptor);

    public int Count => _unanswered.Count;

    /// <summary>
    /// Forgets the acceptors that do not match the predicate. Otherwise, the entry of a non-voter whose node left or died would stay forever.
    /// </summary>
    public void RetainWhere(Func<AcceptorId, bool> isKept)
    {
        foreach (var acceptor in _unanswered.Keys)
        {
            if (!isKept(acceptor))
            {
                _unanswered.Remove(acceptor);
            }
        }
    }

    /// <summary>Whether the acceptor has not answered for the given time.</summary>
    public bool IsSilent(AcceptorId acceptor, Instant now, TimeSpan timeout)
    {
        if (!_unanswered.TryGetValue(acceptor, out var unanswered) || now - unanswered.Since < timeout)
        {
            return false;
        }

        if (now - unanswered.Last < SilenceExpiryFactor * timeout)
        {
            return true;
        }

        _unanswered.Remove(acceptor);
        return false;
    }
}
