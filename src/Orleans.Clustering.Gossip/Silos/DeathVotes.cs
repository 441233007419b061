using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Adds this silo's vote to the row of a dead silo, by Orleans' own rule: with enough votes of different silos, usually two, it is declared dead. Orleans
/// offers no public method for a vote.
/// </summary>
internal sealed class DeathVotes(SiloNode silo, GossipMembershipTable table, IOptions<ClusterMembershipOptions> options)
{
    /// <summary>Votes once, or asks Orleans to declare the silo dead if this is the last missing vote.</summary>
    public async Task AddAsync(IClusterMembershipService orleans, SiloAddress dead, CancellationToken cancellationToken)
    {
        var needed = Needed(orleans.CurrentSnapshot);
        for (var isDone = false; !isDone;)
        {
            var read = await table.ReadRowAsync(dead, cancellationToken).ConfigureAwait(false);
            if (read.Members is not [var (entry, etag)] || entry.Status == SiloStatus.Dead)
            {
                return;
            }

            var now = TimeProvider.System.GetUtcNow().UtcDateTime;
            var votes = (entry.SuspectTimes ?? []).Where(vote => now - vote.Item2 < options.Value.DeathVoteExpirationTimeout).ToList();
            var others = votes.Count(vote => !vote.Item1.Equals(silo.Silo));
            if (others + 1 >= needed)
            {
                isDone = await orleans.TryKill(dead).ConfigureAwait(false);
            }
            else if (others < votes.Count)
            {
                isDone = true; // this silo has voted
            }
            else
            {
                // The deciding vote is left to TryKill above: a silo stops itself if it finds a row that has enough votes but is not marked Dead.
                entry.SuspectTimes = [.. votes, Tuple.Create(silo.Silo!, now)];
                isDone = await table.UpdateRowAsync(entry, etag, read.Version.Next(), cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>The votes that Orleans needs: in a small cluster, those of half of the silos.</summary>
    private int Needed(ClusterMembershipSnapshot view) =>
        Math.Min(options.Value.NumVotesForDeathDeclaration, (view.Members.Values.Count(static member => member.Status == SiloStatus.Active) + 1) / 2);
}
