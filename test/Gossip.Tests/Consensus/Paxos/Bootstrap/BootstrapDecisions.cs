using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Tests.Paxos;

internal static class BootstrapDecisions
{
    /// <summary>Decides from the members alone. A lost register counts as lost for good.</summary>
    public static BootstrapStep Decide(this BootstrapVote vote, Instant now, IReadOnlyCollection<PaxosPeer> peers, bool isBound, bool isProposing = true)
    {
        var loss = QuorumLoss.None with { IsProven = true, ProvenFor = TimeSpan.MaxValue };
        var facts = vote.Observe(now, peers, isProposing) with { IsBound = isBound, Loss = loss };
        var decision = BootstrapRule.Decide(facts);
        vote.OnDecided(now, decision, facts);
        return decision.Step;
    }
}
