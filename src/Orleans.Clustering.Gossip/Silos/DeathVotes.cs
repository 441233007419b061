using Gossip;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Casts this silo's vote to declare another silo dead. It writes the vote directly to the membership table, because Orleans has no public API for voting. It
/// follows Orleans' own rule: a silo is declared dead once enough different silos, usually two, have voted.
/// </summary>
internal sealed class DeathVotes(SiloNode silo, IMembershipTable table, TableChoice choice, IOptions<ClusterMembershipOptions> options)
{
    /// <summary>
    /// Whether a silence is not this silo's own, and a report would be written at once. A read of this package's table shows both. Another provider's table
    /// also answers a silo that gossip has cut off, so there gossip must reach most active silos.
    /// </summary>
    public async Task<bool> HasMajorityAsync(ClusterMembershipSnapshot view, CancellationToken cancellationToken)
    {
        if (choice.IsOurs)
        {
            return await silo.HasMajorityAsync(DeathRule.Step, cancellationToken).ConfigureAwait(false);
        }

        var reached = silo.Node.View.InState(MemberState.Alive).Select(SiloAddressMetadata.SiloOf)
            .Count(other => other is not null && view.GetSiloStatus(other) == SiloStatus.Active);
        try
        {
            return 2 * reached > CountActive(view)
                && await table.ReadRow(silo.Silo!).WaitAsync(DeathRule.Step, TimeProvider.System, cancellationToken).ConfigureAwait(false) is not null;
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>
    /// Adds this silo's vote unless it is already recorded. If the vote would be the deciding one, asks Orleans to declare the other silo dead instead.
    /// </summary>
    public async Task AddAsync(IClusterMembershipService membership, SiloAddress suspect, CancellationToken cancellationToken)
    {
        var requiredVotes = GetRequiredVotes(membership.CurrentSnapshot);
        for (var isDone = false; !isDone;)
        {
            var read = await table.ReadRow(suspect).WaitAsync(cancellationToken).ConfigureAwait(false);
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
                isDone = await table.UpdateRow(entry, etag, read.Version.Next()).WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Gets the number of votes that Orleans requires. In a small cluster, it is capped at half of the active silos, rounded up.</summary>
    private int GetRequiredVotes(ClusterMembershipSnapshot view) => Math.Min(options.Value.NumVotesForDeathDeclaration, (CountActive(view) + 1) / 2);

    private static int CountActive(ClusterMembershipSnapshot view) => view.Members.Values.Count(static member => member.Status == SiloStatus.Active);
}
