using Gossip;
using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

using Member = Gossip.ClusterMember;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Reports dead silos to Orleans. Each silo that gossip suspects gets a <see cref="SuspectMonitor"/>, which gathers the evidence. The <see cref="DeathRule"/>
/// judges that evidence, and the <see cref="VoteWriter"/> casts the vote.
/// </summary>
internal sealed partial class DeathReporter(
    SiloNode silo, VoteWriter votes, TableMode table, IServiceProvider services, IOptions<GossipClusteringOptions> options, SafeLogger<DeathReporter> logger)
    : SiloBackgroundTask(silo.Node, logger)
{
    private DeathTimeouts Timeouts => field ??= OrleansTimeouts.Of(options.Value, services);

    private bool MayVote =>
        options.Value.DeathVotes != DeathVotes.None && services.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value.LivenessEnabled;

    /// <inheritdoc cref="SuspectMonitor.RunAsync"/>
    internal async Task ReportAsync(IClusterMembershipService membership, Member suspect, SiloAddress address)
    {
        if (!MayVote)
        {
            return;
        }

        try
        {
            await new Watch(this, silo, membership, suspect, address).RunAsync(Stopping).ConfigureAwait(false);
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
    internal bool MayReportSilence(Member suspect)
    {
        var view = silo.Node.View;
        if (DebuggerWatch.IsDebugged(view.Find(suspect.Id) ?? suspect) || DebuggerWatch.IsDebugged(view.Local))
        {
            return false;
        }

        return suspect.Address.Port != 0 && options.Value.MayReportSilence;
    }

    protected override Task RunAsync()
    {
        var membership = services.GetRequiredService<IClusterMembershipService>();
        return SuspectMonitor.WatchAllAsync(silo.Node, WatchAsync, Stopping);

        Task WatchAsync(Member suspect) =>
            SiloAddressMetadata.SiloOf(suspect) is { } address ? ReportAsync(membership, suspect, address) : Task.CompletedTask;
    }

    /// <summary>
    /// Whether this silo reaches a majority, and so is not the one that is cut off. A read of this package's table shows that. Another provider's table also
    /// answers a silo that is cut off from the other silos, so there gossip must reach most of the active ones.
    /// </summary>
    internal async Task<bool> HasMajorityAsync(ClusterMembershipSnapshot view)
    {
        if (table.IsOurs)
        {
            return await silo.HasMajorityAsync(DeathRule.Step, Stopping).ConfigureAwait(false);
        }

        var active = view.Members.Values.Where(static member => member.Status == SiloStatus.Active).Select(static member => member.SiloAddress).ToList();
        var reached = silo.Node.View.InState(MemberState.Alive).Select(SiloAddressMetadata.SiloOf).Intersect(active).Count();
        return 2 * reached > active.Count;
    }

    private async Task ReportToOrleansAsync(IClusterMembershipService membership, SiloAddress address, Member suspect, Func<DeathReport> decide)
    {
        try
        {
            if (await votes.TryCastAsync(membership, address, decide, Stopping).ConfigureAwait(false))
            {
                var cause = DescribeCause(suspect);
                LogReport(address, cause);
            }
        }
        catch (Exception e) when (!Stopping.IsCancellationRequested)
        {
            LogFailed(e, address); // the next check tries again
        }
    }

    private string DescribeCause(Member suspect) => suspect switch
    {
        { IsEndProven: true } => "Its process has exited.",
        { Verdict: MemberVerdict.Unlisted or MemberVerdict.Ended } => "It is not responding, and the platform no longer lists it.",
        _ when silo.Node.View.Find(suspect.Id) is { } latest && latest.Instance != suspect.Instance => "It has restarted as a new process.",
        _ => "It has not responded for longer than DeathVotes allows.",
    };

    [LoggerMessage(EventId = 4, Level = LogLevel.Information, Message = "Gossip detected that silo {Silo} is dead. Asking Orleans to declare it dead. {Cause}")]
    private partial void LogReport(SiloAddress silo, string cause);

    [LoggerMessage(
        EventId = 5,
        Level = LogLevel.Warning,
        Message = "Could not report to Orleans that silo {Silo} is dead. If no later report succeeds, Orleans' own probes will detect the death.")]
    private partial void LogFailed(Exception error, SiloAddress silo);

    private sealed class Watch(DeathReporter reporter, SiloNode silo, IClusterMembershipService membership, Member suspect, SiloAddress address)
        : SuspectMonitor(silo.Node, suspect, reporter.Timeouts, TimeProvider.System)
    {
        protected override bool IsPending => membership.CurrentSnapshot.Members.TryGetValue(address, out var member) && member.Status != SiloStatus.Dead;

        protected override bool MayReportSilence => reporter.MayReportSilence(Suspect);

        protected override bool IsSilo(Member member) => SiloAddressMetadata.SiloOf(member) is not null;

        protected override bool IsSameSilo(Member successor) => address.Equals(SiloAddressMetadata.SiloOf(successor));

        protected override Task<PortProbeResult> CheckPortsAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
            SiloPortCheck.CheckAsync(SiloPortCheck.EndpointsOf(address, Suspect), timeout, cancellationToken);

        protected override Task<bool> HasMajorityAsync(CancellationToken cancellationToken) => reporter.HasMajorityAsync(membership.CurrentSnapshot);

        protected override Task ReportAsync(Func<DeathReport> decide, CancellationToken cancellationToken) =>
            reporter.ReportToOrleansAsync(membership, address, Suspect, decide);
    }
}
