using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Chooses the voters: three, or five in large clusters. Of two candidates, both vote if they have disks, and otherwise one. Only a departure lowers that
/// number: a failed voter stays on the list until there is a replacement. The same input always gives the same voters.
/// </summary>
/// <remarks>
/// If one of three voters fails, the other two keep working, and tolerate a failure again once it returns, with no change of the voters. After a reduction to
/// one voter, the next failure could lose the register.
/// </remarks>
internal static class VoterPolicy
{
    /// <summary>
    /// The minimum number of candidates for five voters. Three voters survive only one failure, and in a large cluster a second failure during the repair is
    /// likely.
    /// </summary>
    public const int LargeCluster = 9;

    public const int ThreeVoters = 3;

    private const int OneVoter = 1;
    private const int TwoVoters = 2;
    private const int FiveVoters = 5;

    /// <summary>Gets the number of voters for a number of candidates.</summary>
    public static int SizeFor(int available) => available switch
    {
        >= LargeCluster => FiveVoters,
        >= ThreeVoters => ThreeVoters,
        _ => OneVoter,
    };

    /// <summary>Chooses the first voters of a register. Returns null if there is no candidate.</summary>
    /// <param name="candidates">All nodes that are able to vote now.</param>
    /// <param name="isBeyondLoopback">See <see cref="PaxosSetup.IsBeyondLoopback"/>.</param>
    public static ImmutableArray<AcceptorId>? ChooseFirst(IReadOnlyCollection<VoterCandidate> candidates, bool isBeyondLoopback = false)
    {
        var onDisks = candidates.Where(static candidate => candidate.IsDurable).ToList();
        var rules = new VoterRules(KeepsTwoDisks: onDisks.Count > 0 && isBeyondLoopback);
        return Decide(Configuration.Of(0, []), new Dictionary<AcceptorId, VoterState>(), onDisks.Count > 0 ? onDisks : candidates, remaining: null, rules);
    }

    /// <summary>Chooses the voters of the next epoch. Returns null if the current voters should stay, or if there is no better choice at present.</summary>
    /// <param name="current">The current voters.</param>
    /// <param name="voters">The state of each current voter.</param>
    /// <param name="candidates">All nodes that are able to vote now, including the current voters.</param>
    /// <param name="remaining">If a node has departed, the number of remaining nodes that may vote, including the failed ones. Otherwise null.</param>
    /// <param name="rules">The settings of the register.</param>
    public static ImmutableArray<AcceptorId>? Decide(
        Configuration current,
        IReadOnlyDictionary<AcceptorId, VoterState> voters,
        IReadOnlyCollection<VoterCandidate> candidates,
        int? remaining = null,
        VoterRules rules = default)
    {
        var states = current.Acceptors.ToDictionary(voter => voter, voter => voters.GetValueOrDefault(voter));
        var floor = Math.Clamp(rules.MinVoters, OneVoter, Math.Max(OneVoter, states.Values.Count(static state => state != VoterState.Departed)));
        var minimum = Math.Min(states.Count, remaining is { } count ? Math.Max(floor, SizeFor(count, states, rules)) : int.MaxValue);
        var next = Fill(states, candidates, GetSize(states, candidates, minimum, rules), rules);
        if (!IsUsable(next) && states.Count(static voter => voter.Value != VoterState.Missing) >= current.Majority)
        {
            // Waiting for the Missing voters would leave the new set without a majority.
            states = states.ToDictionary(static voter => voter.Key, static voter => voter.Value == VoterState.Missing ? VoterState.Failed : voter.Value);
            next = Fill(states, candidates, GetSize(states, candidates, minimum, rules), rules);

            // A departing voter takes its vote with it, so a smaller set that works is better than a larger one that does not.
            while (!IsUsable(next) && next.Count > floor && states.Values.Any(static state => state >= VoterState.Stopped))
            {
                next = Fill(states, candidates, next.Count - 1, rules);
            }
        }

        if (rules.Spreads)
        {
            next = VoterBalancer.Improve(next, current, candidates);
        }

        return IsUsable(next) && !IsCurrent(next) ? Configuration.Of(current.Epoch, next).Acceptors : null;

        bool IsCurrent(List<AcceptorId> set) => set.Count == states.Count && set.TrueForAll(states.ContainsKey);

        bool IsUsable(List<AcceptorId> set) => IsCurrent(set) || set.Count(voter => states.GetValueOrDefault(voter) == VoterState.Serving) > set.Count / 2;
    }

    /// <summary>Uses five voters from five nodes on if they are <see cref="UnlistedVoters"/>, because the platform deletes their copies with them.</summary>
    private static int SizeFor(int available, Dictionary<AcceptorId, VoterState> voters, VoterRules rules) => available switch
    {
        TwoVoters when rules.KeepsTwoDisks => TwoVoters,
        >= FiveVoters when voters.Keys.Any(UnlistedVoters.MayBeGivenUp) => FiveVoters,
        _ => SizeFor(available),
    };

    private static int GetSize(Dictionary<AcceptorId, VoterState> voters, IReadOnlyCollection<VoterCandidate> candidates, int minimum, VoterRules rules)
    {
        var available = voters.Where(static voter => voter.Value <= VoterState.Missing).Select(static voter => voter.Key.Node)
            .Union(candidates.Select(static candidate => candidate.Acceptor.Node));
        return Math.Max(Math.Max(minimum, SizeFor(available.Count(), voters, rules)), candidates.Count(static candidate => candidate.IsPreferred));
    }

    /// <summary>Chooses up to <paramref name="size"/> voters, each on another node.</summary>
    private static List<AcceptorId> Fill(Dictionary<AcceptorId, VoterState> voters, IReadOnlyCollection<VoterCandidate> candidates, int size, VoterRules rules)
    {
        var known = candidates.ToDictionary(static candidate => candidate.Acceptor);
        var options = voters.Where(static voter => voter.Value != VoterState.Departed).Select(static voter => voter.Key).Union(known.Keys)
            .Select(id => known.GetValueOrDefault(id) ?? new VoterCandidate(id, "", IsBootstrapNode: false, IsDurable: false))
            .ToList();
        List<VoterCandidate> next = [];
        while (next.Count < size && options.Count > 0)
        {
            var best = options
                .OrderBy(static option => option.IsPreferred ? 0 : 1)
                .ThenBy(PriorityOf)
                .ThenBy(static option => option.IsBootstrapNode ? 0 : 1)
                .ThenBy(option => next.Count(voter => string.Equals(voter.Zone, option.Zone, StringComparison.Ordinal)))
                .ThenBy(option => next.Count(option.SharesMachineWith))
                .ThenBy(static option => option.Acceptor.Node)
                .First();
            next.Add(best);
            options.RemoveAll(option => option.Acceptor.Node == best.Acceptor.Node);
        }

        // An even number of voters survives no more failures than the odd number below it, but needs one more vote for a majority.
        // Two voters are worth that price if they put each write on two disks.
        var hasOneTooMany = next.Count % 2 == 0 && !(next.Count == TwoVoters && rules.KeepsTwoDisks);
        return [.. next.SkipLast(hasOneTooMany ? 1 : 0).Select(static voter => voter.Acceptor)];

        Priority PriorityOf(VoterCandidate option)
        {
            if (voters.TryGetValue(option.Acceptor, out var state) && state <= VoterState.Missing)
            {
                return state == VoterState.Serving ? Priority.Serving : Priority.Missing;
            }

            if (known.ContainsKey(option.Acceptor))
            {
                return Priority.Candidate;
            }

            return state == VoterState.Stopped ? Priority.Stopped : Priority.Failed;
        }
    }

    /// <summary>The order in which nodes are chosen. Current voters come first, so that the list changes as little as possible.</summary>
    private enum Priority
    {
        Serving,
        Missing,
        Candidate,
        Stopped,
        Failed,
    }
}

/// <summary>The settings that affect the choice of a register's voters.</summary>
/// <param name="Spreads">Whether even serving voters give way to an emptier zone or machine. False for a register that follows the voters of another.</param>
/// <param name="MinVoters">The number of voters below which a <see cref="VoterState.Stopped"/> one does not reduce them.</param>
/// <param name="KeepsTwoDisks">Whether two candidates both vote.</param>
internal readonly record struct VoterRules(bool Spreads = false, int MinVoters = 1, bool KeepsTwoDisks = false);

/// <summary>A node that could vote.</summary>
/// <param name="Acceptor">The node together with its replica id.</param>
/// <param name="Zone">The node's failure domain. Voters are spread over zones.</param>
/// <param name="IsBootstrapNode">Whether the node is a configured bootstrap node. Such nodes are likely to be permanent.</param>
/// <param name="IsDurable">Whether the node's storage outlives the process.</param>
/// <param name="IsPreferred">Whether the node becomes a voter even in place of a serving voter. See <see cref="PaxosSetup.PreferredVoters"/>.</param>
internal sealed record VoterCandidate(AcceptorId Acceptor, string Zone, bool IsBootstrapNode, bool IsDurable, bool IsPreferred = false)
{
    /// <summary>The address that the node advertises. Its IP address stands for the node's machine.</summary>
    public NodeEndpoint Endpoint { get; init; }

    /// <summary>Whether both nodes have one machine. A node with only a URL counts as a machine of its own.</summary>
    public bool SharesMachineWith(VoterCandidate other) =>
        Acceptor == other.Acceptor || (Endpoint.HasSocket && other.Endpoint.HasSocket && Endpoint.Address == other.Endpoint.Address);
}

/// <summary>The state of a voter, from best to worst.</summary>
internal enum VoterState
{
    /// <summary>The voter is present, and votes.</summary>
    Serving = 0,

    /// <summary>The voter is not voting, but may return soon, for example after a restart.</summary>
    Missing = 1,

    /// <summary>The voter has been missing for too long, or its storage does not work. It stays a voter until another node can replace it.</summary>
    Failed = 2,

    /// <summary>The voter has stopped cleanly, and can return with its storage. It is removed, unless <see cref="VoterRules.MinVoters"/> needs it.</summary>
    Stopped = 3,

    /// <summary>The voter has stopped cleanly, has provably ended together with its storage, or was removed by an operator. It is removed.</summary>
    Departed = 4,
}
