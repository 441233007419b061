using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <summary>
/// Chooses the voters: one when there are fewer than three candidates, otherwise three, or five in large clusters. Voters stay while they serve. For new
/// voters, it prefers bootstrap nodes, then zones without a voter, then durable stores. Pure: equal input gives equal voters.
/// </summary>
internal static class VoterPolicy
{
    /// <summary>
    /// The smallest number of candidates with which there are five voters. Three survive one failure, and in a large cluster a second one during the
    /// repair is likely.
    /// </summary>
    public const int LargeCluster = 9;

    private const int OneVoter = 1;
    private const int ThreeVoters = 3;
    private const int FiveVoters = 5;

    /// <summary>Gets the number of voters for a number of candidates.</summary>
    public static int SizeFor(int available) => available >= LargeCluster ? FiveVoters : available >= ThreeVoters ? ThreeVoters : OneVoter;

    /// <summary>Chooses the voters of the next epoch. Null when the current ones are right, or when there is no better choice now.</summary>
    /// <param name="current">The current voters.</param>
    /// <param name="voters">The state of each current voter.</param>
    /// <param name="candidates">All nodes that could vote now, including the current voters.</param>
    public static ImmutableArray<AcceptorId>? Decide(Configuration current, IReadOnlyDictionary<AcceptorId, VoterState> voters, IReadOnlyCollection<VoterCandidate> candidates)
    {
        if (TryDecide(current, voters, candidates, out var next))
        {
            return next;
        }

        // Missing acceptors stay voters only while enough others serve. Without this rule, leaving nodes could not be replaced.
        var isDecidable = current.Acceptors.Count(voter => voters.GetValueOrDefault(voter) != VoterState.Missing) >= current.Majority;
        var present = voters.ToDictionary(voter => voter.Key, voter => voter.Value == VoterState.Missing ? VoterState.Vacant : voter.Value);
        return isDecidable && TryDecide(current, present, candidates, out next) ? next : null;
    }

    /// <summary>Chooses the voters. Returns false when too few of them would serve.</summary>
    private static bool TryDecide(Configuration current, IReadOnlyDictionary<AcceptorId, VoterState> voters, IReadOnlyCollection<VoterCandidate> candidates, out ImmutableArray<AcceptorId>? decided)
    {
        var kept = current.Acceptors.Where(acceptor => StateOf(acceptor) != VoterState.Vacant).ToList();
        var known = candidates.ToDictionary(candidate => candidate.Acceptor);
        var free = candidates.Where(candidate => kept.TrueForAll(voter => voter.Node != candidate.Acceptor.Node)).ToList();
        var size = SizeFor(kept.Count + free.Count);

        var next = new List<AcceptorId>();
        foreach (var voter in kept.OrderBy(voter => StateOf(voter)).ThenBy(voter => known.TryGetValue(voter, out var candidate) && candidate.IsBootstrapNode ? 0 : 1).ThenBy(voter => voter.Node))
        {
            if (next.Count < size)
            {
                next.Add(voter);
            }
        }

        while (next.Count < size && free.Count > 0)
        {
            var zones = next.Select(voter => known.TryGetValue(voter, out var candidate) ? candidate.Zone : "").ToList();
            var best = free
                .OrderBy(candidate => candidate.IsBootstrapNode ? 0 : 1)
                .ThenBy(candidate => zones.Count(zone => string.Equals(zone, candidate.Zone, StringComparison.Ordinal)))
                .ThenBy(candidate => candidate.IsDurable ? 0 : 1)
                .ThenBy(candidate => candidate.Acceptor.Node)
                .First();
            next.Add(best.Acceptor);
            free.RemoveAll(candidate => candidate.Acceptor.Node == best.Acceptor.Node);
        }

        // An even number survives no more failures than the odd number below it, and needs one more vote.
        if (next.Count > 0 && next.Count % 2 == 0)
        {
            next.RemoveAt(next.Count - 1);
        }

        var configuration = Configuration.Of(current.Epoch, next);
        var serving = next.Count(voter => StateOf(voter) == VoterState.Serving || (!current.Contains(voter) && known.ContainsKey(voter)));
        decided = configuration.Equals(current) ? null : configuration.Acceptors;
        return configuration.Equals(current) || (next.Count > 0 && serving >= configuration.Majority);

        VoterState StateOf(AcceptorId voter) => voters.GetValueOrDefault(voter, VoterState.Serving);
    }
}

/// <summary>A node that could vote.</summary>
/// <param name="Acceptor">The node with its store.</param>
/// <param name="Zone">Its failure domain. Voters are spread over zones.</param>
/// <param name="IsBootstrapNode">Whether it is a configured bootstrap node, which is probably permanent.</param>
/// <param name="IsDurable">Whether its store outlives the process.</param>
internal sealed record VoterCandidate(AcceptorId Acceptor, string Zone, bool IsBootstrapNode, bool IsDurable);

/// <summary>The state of a voter, in the order in which voters are kept when there are too many.</summary>
internal enum VoterState
{
    /// <summary>It votes.</summary>
    Serving = 0,

    /// <summary>It does not vote now, but may do so soon: a restart, or a slow disk.</summary>
    Missing = 1,

    /// <summary>It left, lost its store, or was missing for too long. Another node should replace it.</summary>
    Vacant = 2,
}
