using Gossip;
using Member = Gossip.ClusterMember;

namespace Orleans.Clustering.Gossip;

/// <summary>Runs the <see cref="DeathRule"/> for one suspected silo. It names nothing of Orleans, so that simulations run it too.</summary>
internal abstract class SuspectMonitor(GossipNode node, Member suspect, DeathTimeouts timeouts, TimeProvider time)
{
    /// <summary>Two votes are enough, so silos begin to report two at a time.</summary>
    private const int ReportersAtOnce = 2;

    /// <summary>How long each pair of silos waits after the previous pair has begun. That leaves time for a few writes to the table.</summary>
    private static readonly TimeSpan DelayPerPair = TimeSpan.FromMilliseconds(250);

    /// <summary>The pause before a report is repeated. It is short, because the votes of two silos often collide. It then doubles.</summary>
    private static readonly TimeSpan FirstReportPause = TimeSpan.FromMilliseconds(100);

    /// <summary>The longest such pause. Each report reads the table, also while other silos' votes are missing.</summary>
    private static readonly TimeSpan LongestReportPause = TimeSpan.FromSeconds(8);

    private long _startedAt;

    /// <summary>What has become of the suspicion.</summary>
    private enum Suspicion
    {
        /// <summary>Orleans has declared the silo dead, or does not know it.</summary>
        Settled,

        /// <summary>The suspect has refuted it, has left, or has rejoined as the same silo.</summary>
        Withdrawn,

        /// <summary>A newer process has the suspect's node id.</summary>
        Replaced,

        Open,
    }

    /// <summary>The suspect as this node last saw it.</summary>
    protected Member Suspect { get; private set; } = suspect;

    /// <summary>Whether Orleans knows the silo, and has not declared it dead.</summary>
    protected abstract bool IsPending { get; }

    protected abstract bool MayReportSilence { get; }

    private TimeSpan Now => time.GetElapsedTime(_startedAt);

    /// <summary>Gives each suspicion one watch at a time. A member that recovers raises its incarnation.</summary>
    public static async Task WatchAllAsync(GossipNode node, Func<Member, Task> watch, CancellationToken cancellationToken)
    {
        Dictionary<NodeId, StartedWatch> watches = [];
        await foreach (var change in node.WatchAsync(cancellationToken).ConfigureAwait(false))
        {
            var member = change.Current ?? change.Previous!;
            if (change.Current is null || !IsSuspected(member))
            {
                watches.Remove(member.Id);
                continue;
            }

            var isWatched = watches.TryGetValue(member.Id, out var started) && started.Covers(member);
            if (!isWatched)
            {
                watches[member.Id] = new StartedWatch(member, watch(member));
            }
        }
    }

    /// <summary>Checks and reports until the suspect recovers, or Orleans shows it as dead. Orleans drops a report that conflicts with another write.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var turn = CountEarlierReporters() / ReportersAtOnce;
        await Task.Delay(DelayPerPair * turn, time, cancellationToken).ConfigureAwait(false);
        _startedAt = time.GetTimestamp();
        var rule = new DeathRule(timeouts, turn);
        var reportPause = FirstReportPause;
        var reportIsDue = Task.CompletedTask;
        while (Look() is { } seen)
        {
            var stepIsDue = Task.Delay(rule.Pause, time, cancellationToken);
            await ObserveAsync(rule, seen, cancellationToken).ConfigureAwait(false);
            if (reportIsDue.IsCompleted && Decide(rule) != DeathReport.None)
            {
                await ReportAsync(() => Decide(rule), cancellationToken).ConfigureAwait(false);
                reportIsDue = Task.Delay(reportPause, time, cancellationToken);
                reportPause = Min(reportPause * 2, LongestReportPause);
            }

            var next = reportIsDue.IsCompleted ? stepIsDue : Task.WhenAny(reportIsDue, stepIsDue).Unwrap();
            await next.ConfigureAwait(false);
        }
    }

    protected abstract bool IsSilo(Member member);

    /// <summary>Whether a later generation of the suspect's node belongs to the same silo.</summary>
    protected abstract bool IsSameSilo(Member successor);

    protected abstract Task<PortProbeResult> CheckPortsAsync(TimeSpan timeout, CancellationToken cancellationToken);

    protected abstract Task<bool> HasMajorityAsync(CancellationToken cancellationToken);

    /// <summary>Makes one attempt to report the suspect. It must call <paramref name="decide"/> after any wait, just before it writes.</summary>
    protected abstract Task ReportAsync(Func<DeathReport> decide, CancellationToken cancellationToken);

    private static bool IsSuspected(Member member) => member.State is MemberState.Suspect or MemberState.Dead;

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    /// <summary>
    /// Counts the silos between this one and the suspect in the ring of node ids. The nearest ones hold its liveness connections, so they report first.
    /// </summary>
    private int CountEarlierReporters()
    {
        var others = node.View.InState(MemberState.Alive).Where(IsSilo).Select(static silo => silo.Id);
        var ring = others.Union([node.Id, Suspect.Id]).Order().ToList();
        var between = ring.IndexOf(Suspect.Id) - ring.IndexOf(node.Id) - 1;
        return between < 0 ? between + ring.Count : between;
    }

    private async Task ObserveAsync(DeathRule rule, SuspectSnapshot before, CancellationToken cancellationToken)
    {
        if (rule.NeedsPorts(before))
        {
            rule.OnPorts(await CheckPortsAsync(DeathRule.TimeoutOfPorts(before), cancellationToken).ConfigureAwait(false));
        }

        if (Look() is { } seen)
        {
            var hasMajority = rule.IsSilence(seen) && await HasMajorityAsync(cancellationToken).ConfigureAwait(false);
            rule.OnStep(Now, seen, hasMajority);
        }
    }

    private DeathReport Decide(DeathRule rule) => Look() is { } seen ? rule.Decide(Now, seen) : DeathReport.None;

    /// <summary>Updates <see cref="Suspect"/>. Returns null when the watch is over. A suspect that gossip has forgotten keeps its last verdict.</summary>
    private SuspectSnapshot? Look()
    {
        var view = node.View;
        var member = view.Find(Suspect.Id) ?? Suspect;
        var suspicion = Review(member);
        if (suspicion is Suspicion.Settled or Suspicion.Withdrawn)
        {
            return null;
        }

        var hearsOthers = view.Present.Any(static other => !other.IsLocal && other.Verdict == MemberVerdict.Running);
        if (suspicion == Suspicion.Replaced)
        {
            return new(MemberVerdict.Ended, IsDead: true, MayReportSilence, hearsOthers);
        }

        Suspect = member;
        return new(member.Verdict, IsDead: member.State == MemberState.Dead, MayReportSilence, hearsOthers)
        {
            IsEndProven = member.IsEndProven,
            IsProofDirect = member.IsProofDirect,
        };
    }

    private Suspicion Review(Member latest)
    {
        if (!IsPending)
        {
            return Suspicion.Settled;
        }

        if (latest.Instance != Suspect.Instance)
        {
            return IsSameSilo(latest) ? Suspicion.Withdrawn : Suspicion.Replaced;
        }

        var isSameSuspicion = IsSuspected(latest) && latest.Incarnation == Suspect.Incarnation;
        return isSameSuspicion ? Suspicion.Open : Suspicion.Withdrawn;
    }

    private sealed record StartedWatch(Member Suspect, Task Running)
    {
        public bool Covers(Member member) => !Running.IsCompleted && member.Instance == Suspect.Instance && member.Incarnation == Suspect.Incarnation;
    }
}
