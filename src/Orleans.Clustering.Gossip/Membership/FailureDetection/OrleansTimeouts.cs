using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>Derives the <see cref="DeathTimeouts"/> from the times that the application has given Orleans.</summary>
internal static class OrleansTimeouts
{
    private static readonly TimeSpan Longest = TimeSpan.FromDays(365);
    private static readonly TimeSpan TimeToStop = TimeSpan.FromSeconds(6);

    public static DeathTimeouts Of(GossipClusteringOptions options, IServiceProvider services)
    {
        if (options.PauseLimit is { } pause)
        {
            return new(pause, pause) { IgnoresPorts = true };
        }

        var membership = services.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value;
        var lease = FindAssumedDetection(membership, services);
        var untilStopped = options.StopWithoutMajorityAfter is { } limit ? limit + MajorityMonitor.LogFlushTime : TimeSpan.Zero;
        var shortest = Max(lease, untilStopped);
        var ofUnlisted = Max(shortest, Min(AllProbes(membership.ProbeTimeout, membership), TimeToStop));
        if (options.DeathVotes?.Silence is not { } silence)
        {
            return new(OfSilence: null, ofUnlisted) { HasList = options.SeedsListAllNodes };
        }

        var ofSilence = Max(shortest, silence);
        return new(ofSilence, Min(ofUnlisted, ofSilence));
    }

    /// <summary>
    /// The distributed grain directory assumes that a death took the longest time to detect, and holds only the rest of its lease. So that part of the lease
    /// must have passed.
    /// </summary>
    private static TimeSpan FindAssumedDetection(ClusterMembershipOptions membership, IServiceProvider services)
    {
        var directory = Type.GetType("Orleans.Runtime.GrainDirectory.DistributedGrainDirectory, Orleans.Runtime");
        if (directory is null || services.GetService<IServiceProviderIsService>()?.IsService(directory) != true)
        {
            return TimeSpan.Zero;
        }

        var options = services.GetRequiredService<IOptions<GrainDirectoryOptions>>().Value;
        return Min(options.RangeLeaseDuration, AllProbes(membership.MaxProbeTimeout, membership));
    }

    private static TimeSpan AllProbes(TimeSpan timeout, ClusterMembershipOptions membership) =>
        TimeSpan.FromSeconds(Math.Min(timeout.TotalSeconds * membership.NumMissedProbesLimit, Longest.TotalSeconds));

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
