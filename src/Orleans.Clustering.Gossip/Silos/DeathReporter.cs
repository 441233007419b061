using Gossip;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Reports dead silos to Orleans. This silo votes to declare a suspected silo dead as soon as closed ports prove that the suspect's process has
/// ended. A silo that only fell silent may be paused or cut off: it is left to Orleans' own probes, or reported after
/// <see cref="GossipClusteringOptions.ReportDeathsAfter"/> if <see cref="GossipClusteringOptions.ReportDeaths"/> is true.
/// </summary>
/// <remarks>
/// Silos report in the order of their addresses, two at a time, because two votes are enough. A silo repeats its check until Orleans' view shows the
/// death. One check is not enough: Orleans queues reports, and drops a report that conflicts with another write. Also, the process of a paused silo may end
/// later.
/// </remarks>
internal sealed partial class DeathReporter(
    SiloNode silo, DeathVotes votes, IServiceProvider services, IOptions<GossipClusteringOptions> options, ILogger<DeathReporter> logger) : SiloTask
{
    /// <summary>The number of silos that report at the same time.</summary>
    private const int ReportersAtOnce = 2;

    /// <summary>
    /// The delay of each pair of silos after the pair before it, and the shortest pause between two checks. It suffices for a few commits.
    /// </summary>
    private static readonly TimeSpan DelayPerPair = TimeSpan.FromMilliseconds(250);

    /// <summary>The longest time between two checks of the first pair. A check leaves a connection in the queue of a paused silo.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(4);

    /// <summary>The longest wait for the table. Without an answer by then, this silo assumes that there is no majority.</summary>
    private static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Reports a suspected or dead member until Orleans' view shows its death, or until gossip changes its verdict. The change from suspected to dead
    /// starts another report.
    /// </summary>
    internal async Task ReportAsync(IClusterMembershipService orleans, global::Gossip.ClusterMember lost, SiloAddress address)
    {
        var (start, pair, endpoints) = (TimeProvider.System.GetTimestamp(), Rank(lost) / ReportersAtOnce, DeathProof.EndpointsOf(address, lost));
        var reportsSilence = options.Value.ReportDeaths && lost.State == MemberState.Dead;
        try
        {
            await Task.Delay(DelayPerPair * pair, TimeProvider.System, Stopping).ConfigureAwait(false);
            for (var pause = DelayPerPair; IsOpen(); pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
            {
                // Without a majority, Orleans keeps a report until it can write the table. It could then declare a silo dead that was only cut off.
                reportsSilence = reportsSilence && await silo.HasMajorityAsync(AnswerTime, Stopping).ConfigureAwait(false);
                if (await DeathProof.ExistsAsync(endpoints, Stopping).ConfigureAwait(false))
                {
                    LogReport(address);
                    try
                    {
                        await votes.AddAsync(orleans, address, Stopping).ConfigureAwait(false);
                    }
                    catch (GossipException e) when (!Stopping.IsCancellationRequested)
                    {
                        LogFailed(e, address); // the next check tries again
                    }
                }
                else if (Rest() <= TimeSpan.Zero && IsOpen())
                {
                    LogReport(address);
                    await orleans.TryKill(address).ConfigureAwait(false);
                }

                await Task.Delay(Rest() is var rest && rest > TimeSpan.Zero && rest < pause ? rest : pause * (pair + 1), TimeProvider.System, Stopping).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (!Stopping.IsCancellationRequested)
        {
            LogFailed(e, address);
        }
        catch (OperationCanceledException)
        {
            // The silo stops.
        }

        // The time that a silent silo still has to come back.
        TimeSpan Rest() => reportsSilence ? options.Value.ReportDeathsAfter - TimeProvider.System.GetElapsedTime(start) : TimeSpan.MaxValue;

        bool IsOpen() => IsStill(lost) && orleans.CurrentSnapshot.Members.TryGetValue(address, out var member) && member.Status != SiloStatus.Dead;
    }

    protected override async Task RunAsync()
    {
        var orleans = (IClusterMembershipService)services.GetService(typeof(IClusterMembershipService))!;
        await foreach (var change in silo.Node.WatchAsync(Stopping).ConfigureAwait(false))
        {
            if (change.Current is { State: MemberState.Suspect or MemberState.Dead } lost && SiloTags.SiloOf(lost) is { } address)
            {
                _ = ReportAsync(orleans, lost, address);
            }
        }
    }

    /// <summary>The number of other silos with lower addresses that can report. A suspected silo still counts as present.</summary>
    private int Rank(global::Gossip.ClusterMember lost) =>
        silo.Node.View.Present.Count(member => member.Instance != lost.Instance && SiloTags.SiloOf(member) is { } other && silo.Silo is not null && other.CompareTo(silo.Silo) < 0);

    /// <summary>
    /// Whether gossip's verdict is the same as before. A node that comes back raises its incarnation. A node with another generation has restarted, so its old
    /// silo is still dead, unless the node reports the same silo address.
    /// </summary>
    private bool IsStill(global::Gossip.ClusterMember lost) => silo.Node.View.Find(lost.Id) is not { } member
        || (member.Instance == lost.Instance
            ? member.State == lost.State && member.Incarnation == lost.Incarnation
            : !Equals(SiloTags.SiloOf(member), SiloTags.SiloOf(lost)));

    [LoggerMessage(EventId = 4, Level = LogLevel.Information, Message = "Gossip detected that silo {Silo} is dead. Asking Orleans to declare it dead.")]
    private partial void LogReport(SiloAddress silo);

    [LoggerMessage(EventId = 5, Level = LogLevel.Warning, Message = "Could not report to Orleans that silo {Silo} is dead. Orleans will detect it by its own probes.")]
    private partial void LogFailed(Exception error, SiloAddress silo);
}
