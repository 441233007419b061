namespace Gossip.Agreement;

/// <summary>Moves votes out of crowded zones, so that the loss of one zone costs as few votes as possible. Pure, and without state.</summary>
/// <remarks>
/// A vote moves only to a zone that has at least two votes fewer. Each move makes the spread more even, so votes cannot move back and forth. Nodes without a
/// zone neither lose nor gain a vote here.
/// </remarks>
internal static class ZoneSpread
{
    /// <summary>Improves a choice of voters. It stays as it is while one of them cannot vote, because the zone of that voter is unknown.</summary>
    /// <param name="chosen">The choice.</param>
    /// <param name="current">The current voters, which keep their votes where that is just as good.</param>
    /// <param name="candidates">All nodes that are able to vote now.</param>
    public static List<AcceptorId> Improve(List<AcceptorId> chosen, Configuration current, IReadOnlyCollection<VoterCandidate> candidates)
    {
        var voters = candidates.Where(candidate => chosen.Contains(candidate.Acceptor)).ToList();
        if (voters.Count < chosen.Count)
        {
            return chosen;
        }

        while (FindMove(voters, current, candidates) is { } move)
        {
            voters.Remove(move.From);
            voters.Add(move.To);
        }

        return voters.ConvertAll(static voter => voter.Acceptor);
    }

    private static Move? FindMove(List<VoterCandidate> voters, Configuration current, IReadOnlyCollection<VoterCandidate> candidates)
    {
        var spares = candidates.Except(voters).Where(static spare => spare.Zone.Length > 0).ToList();
        return voters.Where(static voter => voter.Zone.Length > 0)
            .SelectMany(voter => spares.Select(spare => new Move(voter, spare)))
            .Where(move => Gain(move) >= 2 && !move.LeavesDisk)
            .OrderByDescending(Gain)
            .ThenBy(move => current.Contains(move.From.Acceptor))
            .ThenBy(static move => move.From.IsDurable)
            .ThenBy(static move => move.From.IsBootstrapNode)
            .ThenByDescending(move => current.Contains(move.To.Acceptor))
            .ThenByDescending(static move => move.To.IsDurable)
            .ThenByDescending(static move => move.To.IsBootstrapNode)
            .ThenByDescending(static move => move.From.Acceptor.Node)
            .ThenBy(static move => move.To.Acceptor.Node)
            .FirstOrDefault();

        int Gain(Move move) => VotesIn(move.From.Zone) - VotesIn(move.To.Zone);

        int VotesIn(string zone) => voters.Count(voter => string.Equals(voter.Zone, zone, StringComparison.Ordinal));
    }

    private sealed record Move(VoterCandidate From, VoterCandidate To)
    {
        /// <summary>Whether the vote would no longer outlive a restart.</summary>
        public bool LeavesDisk => From.IsDurable && !To.IsDurable;
    }
}
