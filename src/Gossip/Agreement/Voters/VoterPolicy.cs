using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>
/// Chooses the voters: one if there are fewer than three candidates, otherwise three, or five in large clusters. Current voters are kept while they are serving
/// or only briefly missing, unless the number of voters shrinks. For new voters, the policy prefers bootstrap nodes, then nodes in the zones with the fewest
/// voters, then nodes with durable stores. The same input always gives the same voters.
/// </summary>
internal static class VoterPolicy
{
    /// <summary>
    /// The minimum number of candidates for five voters. Three voters survive only one failure, and in a large cluster a second failure during the repair is
    /// likely.
    /// </summary>
    public const int LargeCluster = 9;

    private const int OneVoter = 1;
    private const int ThreeVoters = 3;
    private const int FiveVoters = 5;

    /// <summary>Gets the number of voters for a number of candidates.</summary>
    public static int SizeFor(int available) => available >= LargeCluster ? FiveVoters : available >= ThreeVoters ? ThreeVoters : OneVoter;

    /// <summary>Chooses the voters of the next epoch. Returns null if the current voters should stay, or if there is no better choice at present.</summary>
    /// <param name="current">The current voters.</param>
    /// <param name="voters">The state of each current voter.</param>
    /// <param name="candidates">All nodes that are able to vote, including the current voters.</param>
    public static ImmutableArray<AcceptorId>? Decide(
        Configuration current, IReadOnlyDictionary<AcceptorId, VoterState> voters, IReadOnlyCollection<VoterCandidate> candidates)
    {
        if (TryDecide(current, voters, candidates, out var next))
        {
            return next;
        }

        // The first attempt failed: it retained the Missing voters, and the new set had no majority present. This can happen when the set shrinks. If a
        // majority of the current voters is not Missing, try again and treat the Missing ones as Replaceable.
        var hasMajority = current.Acceptors.Count(voter => voters.GetValueOrDefault(voter) != VoterState.Missing) >= current.Majority;
        var present = voters.ToDictionary(voter => voter.Key, voter => voter.Value == VoterState.Missing ? VoterState.Replaceable : voter.Value);
        return hasMajority && TryDecide(current, present, candidates, out next) ? next : null;
    }

    /// <summary>Chooses the voters. Returns false if the choice is a new set of voters and fewer than a majority of that new set are present.</summary>
    private static bool TryDecide(
        Configuration current,
        IReadOnlyDictionary<AcceptorId, VoterState> voters,
        IReadOnlyCollection<VoterCandidate> candidates,
        out ImmutableArray<AcceptorId>? decided)
    {
        var kept = current.Acceptors.Where(acceptor => StateOf(acceptor) != VoterState.Replaceable).ToList();
        var candidatesById = candidates.ToDictionary(candidate => candidate.Acceptor);
        var free = candidates.Where(candidate => kept.TrueForAll(voter => voter.Node != candidate.Acceptor.Node)).ToList();
        var size = SizeFor(kept.Count + free.Count);

        var next = new List<AcceptorId>();
        foreach (var voter in kept.OrderBy(voter => StateOf(voter))
            .ThenBy(voter => candidatesById.TryGetValue(voter, out var candidate) && candidate.IsBootstrapNode ? 0 : 1)
            .ThenBy(voter => voter.Node))
        {
            if (next.Count < size)
            {
                next.Add(voter);
            }
        }

        while (next.Count < size && free.Count > 0)
        {
            var zones = next.Select(voter => candidatesById.TryGetValue(voter, out var candidate) ? candidate.Zone : "").ToList();
            var best = free
                .OrderBy(candidate => candidate.IsBootstrapNode ? 0 : 1)
                .ThenBy(candidate => zones.Count(zone => string.Equals(zone, candidate.Zone, StringComparison.Ordinal)))
                .ThenBy(candidate => candidate.IsDurable ? 0 : 1)
                .ThenBy(candidate => candidate.Acceptor.Node)
                .First();
            next.Add(best.Acceptor);
            free.RemoveAll(candidate => candidate.Acceptor.Node == best.Acceptor.Node);
        }

        // An even number of voters survives no more failures than the odd number below it, but needs one more vote for a majority.
        if (next.Count > 0 && next.Count % 2 == 0)
        {
            next.RemoveAt(next.Count - 1);
        }

        var configuration = Configuration.Of(current.Epoch, next);
        var serving = next.Count(voter => StateOf(voter) == VoterState.Serving || (!current.Contains(voter) && candidatesById.ContainsKey(voter)));
        decided = configuration.Equals(current) ? null : configuration.Acceptors;
        return configuration.Equals(current) || (next.Count > 0 && serving >= configuration.Majority);

        VoterState StateOf(AcceptorId voter) => voters.GetValueOrDefault(voter, VoterState.Serving);
    }
}

/// <summary>A node that could vote.</summary>
/// <param name="Acceptor">The node together with its store.</param>
/// <param name="Zone">The node's failure domain. Voters are spread over zones.</param>
/// <param name="IsBootstrapNode">Whether the node is a configured bootstrap node. Such nodes are likely to be permanent.</param>
/// <param name="IsDurable">Whether the node's store outlives the process.</param>
internal sealed record VoterCandidate(AcceptorId Acceptor, string Zone, bool IsBootstrapNode, bool IsDurable);

/// <summary>The state of a voter. If there are too many voters, those whose state has a lower number are kept first.</summary>
internal enum VoterState
{
    /// <summary>The voter is present, and votes.</summary>
    Serving = 0,

    /// <summary>The voter is not voting, but may return soon, for example after a restart.</summary>
    Missing = 1,

    /// <summary>The voter has left, has lost its store, or has been missing for too long. Another node should replace it.</summary>
    Replaceable = 2,
}
