using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Casts this silo's vote to declare another silo dead. It writes the vote directly to the membership table, because Orleans has no public API for voting. It
/// follows Orleans' own rule: a silo is declared dead once enough different silos, usually two, have voted.
/// </summary>
internal sealed class DeathVotes(SiloNode silo, GossipMembershipTable table, IOptions<ClusterMembershipOptions> options)
{
    /// <summary>
    /// Adds this silo's vote unless it is already recorded. If the vote would be the deciding one, asks Orleans to declare the other silo dead instead.
    /// </summary>
    public async Task AddAsync(IClusterMembershipService membership, SiloAddress suspect, CancellationToken cancellationToken)
    {
        var requiredVotes = GetRequiredVotes(membership.CurrentSnapshot);
        for (var isDone = false; !isDone;)
        {
            var read = await table.ReadRowAsync(suspect, cancellationToken).ConfigureAwait(false);
            if (read.Members is not [var (entry, etag)] || entry.Status == SiloStatus.Dead)
            {
                return;
            }

            var now = TimeProvider.System.GetUtcNow().UtcDateTime;
            var votes = (entry.SuspectTimes ?? []).Where(vote => now - vote.Item2 < options.Value.DeathVoteExpirationTimeout).ToList();
            var otherVotes = votes.Count(vote => !vote.Item1.Equals(silo.Silo));
            if (otherVotes + 1 >= requiredVotes)
            {
                isDone = await membership.TryKill(suspect).ConfigureAwait(false);
            }
            else if (otherVotes < votes.Count)
            {
                isDone = true; // this silo has already voted
            }
            else
            {
                // The deciding vote must go through TryKill above. A silo stops itself if it finds a row that has enough votes but whose status is not
                // Dead.
                entry.SuspectTimes = [.. votes, Tuple.Create(silo.Silo!, now)];
                isDone = await table.UpdateRowAsync(entry, etag, read.Version.Next(), cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Gets the number of votes that Orleans requires. In a small cluster, it is capped at half of the active silos, rounded up.</summary>
    private int GetRequiredVotes(ClusterMembershipSnapshot view) =>
        Math.Min(options.Value.NumVotesForDeathDeclaration, (view.Members.Values.Count(static member => member.Status == SiloStatus.Active) + 1) / 2);
}
