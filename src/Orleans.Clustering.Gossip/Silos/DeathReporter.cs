using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Member = Gossip.ClusterMember;

namespace Orleans.Clustering.Gossip;

/// <summary>Reports dead silos to Orleans: gives each silo that gossip suspects a <see cref="SuspectWatch"/>.</summary>
internal sealed partial class DeathReporter(
    SiloNode silo, DeathVotes votes, IServiceProvider services, IOptions<GossipClusteringOptions> options, ILogger<DeathReporter> logger) : SiloTask
{
    private Patience Patience => field ??= OrleansPatience.Of(options.Value, services);

    /// <inheritdoc cref="SuspectWatch.RunAsync"/>
    internal async Task ReportAsync(IClusterMembershipService membership, Member suspect, SiloAddress address)
    {
        try
        {
            await new Watch(this, silo, votes, membership, suspect, address).RunAsync(Stopping).ConfigureAwait(false);
        }
        catch (Exception e) when (!Stopping.IsCancellationRequested)
        {
            LogFailed(e, address);
        }
        catch (OperationCanceledException)
        {
            // This silo is shutting down.
        }
    }

    /// <summary>Whether a member's silence is enough to report it. A member without a gossip port is also silent while its thread pool is busy.</summary>
    internal bool MayReportSilence(Member suspect) =>
        options.Value.ReportDeaths && (suspect.Address.Port != 0 || options.Value.ConfiguredReportDeaths == true)
        && !DebuggerWatch.IsDebugged(silo.Node.View.Find(suspect.Id) ?? suspect) && !DebuggerWatch.IsDebugged(silo.Node.View.Local);

    protected override Task RunAsync()
    {
        var membership = services.GetRequiredService<IClusterMembershipService>();
        return SuspectWatch.WatchAllAsync(silo.Node, WatchAsync, Stopping);

        Task WatchAsync(Member suspect) =>
            SiloAddressMetadata.SiloOf(suspect) is { } address ? ReportAsync(membership, suspect, address) : Task.CompletedTask;
    }

    private async Task TellOrleansAsync(IClusterMembershipService membership, SiloAddress address, bool isVote)
    {
        try
        {
            LogReport(address);
            await (isVote ? votes.AddAsync(membership, address, Stopping) : membership.TryKill(address)).ConfigureAwait(false);
        }
        catch (Exception e) when (!Stopping.IsCancellationRequested)
        {
            LogFailed(e, address); // the next check tries again
        }
    }

    [LoggerMessage(EventId = 4, Level = LogLevel.Information, Message = "Gossip detected that silo {Silo} is dead. Asking Orleans to declare it dead.")]
    private partial void LogReport(SiloAddress silo);

    [LoggerMessage(
        EventId = 5,
        Level = LogLevel.Warning,
        Message = "Could not report to Orleans that silo {Silo} is dead. If no later report succeeds, Orleans' own probes will detect the death.")]
    private partial void LogFailed(Exception error, SiloAddress silo);

    private sealed class Watch(
        DeathReporter reporter, SiloNode silo, DeathVotes votes, IClusterMembershipService membership, Member suspect, SiloAddress address)
        : SuspectWatch(silo.Node, suspect, reporter.Patience, TimeProvider.System)
    {
        protected override bool IsPending => membership.CurrentSnapshot.Members.TryGetValue(address, out var member) && member.Status != SiloStatus.Dead;

        protected override bool MayReportSilence => reporter.MayReportSilence(Suspect);

        protected override int Rank => silo.Node.View.Present.Count(member =>
            member.Instance != Suspect.Instance && SiloAddressMetadata.SiloOf(member) is { } other && silo.Silo is not null && other.CompareTo(silo.Silo) < 0);

        protected override bool IsSameSilo(Member successor) => address.Equals(SiloAddressMetadata.SiloOf(successor));

        protected override Task<PortAnswer> CheckPortsAsync(CancellationToken cancellationToken) =>
            DeathProof.CheckAsync(DeathProof.EndpointsOf(address, Suspect), cancellationToken);

        protected override Task<bool> HasMajorityAsync(CancellationToken cancellationToken) =>
            votes.HasMajorityAsync(membership.CurrentSnapshot, cancellationToken);

        protected override Task ReportAsync(DeathReport report, CancellationToken cancellationToken) =>
            reporter.TellOrleansAsync(membership, address, isVote: report == DeathReport.Vote);
    }
}
