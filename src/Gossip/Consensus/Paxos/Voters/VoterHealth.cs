using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Tracks the health of the current voters: which are serving, which are missing and since when, and which have lost their storage. Pure (no I/O or clocks):
/// the owner passes in the time from a monotonic clock.
/// </summary>
internal sealed class VoterHealth
{
    private readonly Dictionary<AcceptorId, Absence> _missing = [];
    private readonly HashSet<AcceptorId> _lost = [];

    /// <summary>Records that the voter is serving: it is present, and votes.</summary>
    public void SetServing(AcceptorId voter) => _missing.Remove(voter);

    /// <summary>Records that the voter is not serving, for example because its node is dead or does not answer.</summary>
    /// <param name="voter">The voter.</param>
    /// <param name="now">The time.</param>
    /// <param name="timeout">How long the voter may be missing before it should be replaced.</param>
    /// <param name="hasDeparted">Whether the voter then is removed even if there is no replacement.</param>
    public void SetMissing(AcceptorId voter, Instant now, TimeSpan timeout, bool hasDeparted) =>
        _missing[voter] = new Absence(_missing.TryGetValue(voter, out var before) ? before.Since : now, timeout, hasDeparted);

    /// <summary>Records that the voter cannot vote, because its node has a different replica id.</summary>
    public void SetLost(AcceptorId voter) => _lost.Add(voter);

    /// <summary>Records that the voter's node has the voter's replica id again.</summary>
    public void SetFound(AcceptorId voter) => _lost.Remove(voter);

    /// <summary>Gets for how long a voter has not served. Zero if it serves.</summary>
    public TimeSpan GetAbsence(AcceptorId voter, Instant now) => _missing.TryGetValue(voter, out var absence) ? now - absence.Since : TimeSpan.Zero;

    /// <summary>Gets the current state of each voter.</summary>
    public Dictionary<AcceptorId, VoterState> GetStates(Configuration configuration, Instant now)
    {
        // Removes the voters of earlier epochs.
        _lost.IntersectWith(configuration.Acceptors);
        foreach (var voter in _missing.Keys)
        {
            if (!configuration.Contains(voter))
            {
                _missing.Remove(voter);
            }
        }

        return configuration.Acceptors.ToDictionary(voter => voter, voter => GetState(voter, now));
    }

    private VoterState GetState(AcceptorId voter, Instant now)
    {
        var isMissing = _missing.TryGetValue(voter, out var absence);
        if (_lost.Contains(voter) || (isMissing && now - absence.Since >= absence.Timeout))
        {
            return absence.HasDeparted ? VoterState.Departed : VoterState.Failed;
        }

        return isMissing ? VoterState.Missing : VoterState.Serving;
    }

    private readonly record struct Absence(Instant Since, TimeSpan Timeout, bool HasDeparted);
}
