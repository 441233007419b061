namespace Gossip.Paxos;

/// <summary>Moves votes out of crowded zones and machines, so that the loss of one costs as few votes as possible. Pure, and without state.</summary>
/// <remarks>
/// A vote moves to a zone that has at least two votes fewer, if both nodes have a zone. It also moves to such a machine, if that crowds no zone more. So each
/// move makes the zones more even, or leaves them and makes the machines more even, and votes cannot move back and forth.
/// <para>
/// Where it crowds nothing, a vote in memory also returns to a bootstrap node. Those nodes may create a new table after a restart, which is safe only if the
/// old one has lost its majority with them.
/// </para>
/// </remarks>
internal static class VoterBalancer
{
    /// <summary>With a difference of one, a move would only swap the counts.</summary>
    private const int MinGain = 2;

    /// <summary>Improves a choice of voters. It stays as it is while one of them cannot vote, because the place of that voter is unknown.</summary>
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
        var spares = candidates.Except(voters).ToList();
        return voters.SelectMany(voter => spares.Select(spare => new Move(voter, spare)))
            .Where(move => ImprovesZones(move) || ImprovesMachines(move) || ReturnsToSeed(move))
            .OrderByDescending(ZoneGain)
            .ThenByDescending(MachineGain)
            .ThenBy(move => current.Contains(move.From.Acceptor))
            .ThenBy(static move => move.From.IsBootstrapNode)
            .ThenByDescending(move => current.Contains(move.To.Acceptor))
            .ThenByDescending(static move => move.To.IsBootstrapNode)
            .ThenByDescending(static move => move.From.Acceptor.Node)
            .ThenBy(static move => move.To.Acceptor.Node)
            .FirstOrDefault();

        bool ImprovesZones(Move move) => move is { From.Zone.Length: > 0, To.Zone.Length: > 0 } && ZoneGain(move) >= MinGain;

        bool ImprovesMachines(Move move) => MachineGain(move) >= MinGain && CrowdsNoZone(move);

        bool ReturnsToSeed(Move move) =>
            move is { From.IsBootstrapNode: false, To: { IsBootstrapNode: true, IsDurable: false } } && MachineGain(move) > 0 && CrowdsNoZone(move);

        bool CrowdsNoZone(Move move) => move.From.Zone == move.To.Zone || ZoneGain(move) > 0;

        int ZoneGain(Move move) => VotesIn(move.From.Zone) - VotesIn(move.To.Zone);

        int MachineGain(Move move) => voters.Count(move.From.SharesMachineWith) - voters.Count(move.To.SharesMachineWith);

        int VotesIn(string zone) => voters.Count(voter => string.Equals(voter.Zone, zone, StringComparison.Ordinal));
    }

    private sealed record Move(VoterCandidate From, VoterCandidate To);
}
