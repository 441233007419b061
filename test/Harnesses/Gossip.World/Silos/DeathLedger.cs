using Orleans.Clustering.Gossip;

namespace Gossip.World;

/// <summary>
/// Plays Orleans' table and the silo ports for the provider's <see cref="SuspectMonitor"/>. It knows which processes really live and whom they reach, and holds
/// each report against that.
/// </summary>
internal sealed class DeathLedger(Deployment cluster, DeathTimeouts timeouts, bool votesOnSilence)
{
    private static readonly TimeSpan OfSilence = TimeSpan.FromSeconds(15), OfDeleted = TimeSpan.FromSeconds(6);

    private readonly Dictionary<NodeProcess, HashSet<NodeProcess>> _votes = []; // of the active silos
    private readonly Dictionary<(int From, int To), TimeSpan> _cutSince = [];
    private readonly HashSet<NodeProcess> _endedBeforeCut = [];
    private readonly List<(NodeProcess Silo, TimeSpan Start, TimeSpan End)> _absences = [];

    private TimeSpan Now => cluster.World.Time.Now;

    /// <summary>Whether the application has asked for votes after a silence. Otherwise no silence excuses a report against a listed silo.</summary>
    public bool VotesOnSilence => votesOnSilence;

    public bool IsActive(NodeProcess silo) => _votes.ContainsKey(silo);

    /// <summary>Makes a silo active. Orleans itself declares an earlier silo at its address dead.</summary>
    public void Admit(NodeProcess silo)
    {
        _votes.Keys.Where(earlier => earlier.Machine == silo.Machine).ToList().ForEach(earlier => _votes.Remove(earlier));
        _votes[silo] = [];
        cluster.World.Watch(SuspectMonitor.WatchAllAsync(silo.Node, suspect => WatchAsync(silo, suspect), CancellationToken.None));
    }

    /// <summary>Records that no connection between two machines comes about, also at their silo ports.</summary>
    public void Cut(int one, int other) => _cutSince[(one, other)] = _cutSince[(other, one)] = Now;

    /// <summary>Records that the others could see a silo's end before they lost its machine.</summary>
    public void EndedBeforeCut(NodeProcess silo) => _endedBeforeCut.Add(silo);

    public void Heal() => _cutSince.Clear();

    /// <summary>Records that a silo is paused, or cut off from all others.</summary>
    public void Absent(NodeProcess silo, double seconds) => _absences.Add((silo, Now, Now + TimeSpan.FromSeconds(seconds)));

    private Task WatchAsync(NodeProcess reporter, ClusterMember suspect)
    {
        var silo = _votes.Keys.FirstOrDefault(silo => silo.Node.Instance == suspect.Instance);
        var watching = silo is null ? Task.CompletedTask : new Watch(this, reporter, silo, suspect, timeouts).RunAsync(CancellationToken.None);
        cluster.World.Watch(watching);
        return watching;
    }

    private async Task<PortProbeResult> CheckPortsAsync(NodeProcess reporter, NodeProcess silo, TimeSpan timeout)
    {
        var isCut = _cutSince.ContainsKey((reporter.Machine, silo.Machine));
        if (isCut && cluster.World.Network.Rejects)
        {
            await reporter.PassAsync(0.002);
            return PortProbeResult.Refusing;
        }

        var listens = cluster.World.Processes.Exists(other => other.Machine == silo.Machine && !other.HasCrashed);
        await reporter.PassAsync(isCut ? timeout.TotalSeconds : 0.002);
        return isCut ? PortProbeResult.Silent : listens ? PortProbeResult.Accepting : PortProbeResult.Refusing;
    }

    private async Task ReportAsync(NodeProcess reporter, NodeProcess silo, Func<DeathReport> decide)
    {
        var report = decide();
        cluster.World.Note($"{reporter} reports {silo}: {report}");
        var isCut = _cutSince.TryGetValue((reporter.Machine, silo.Machine), out var since);
        if ((isCut && !_endedBeforeCut.Contains(silo)) || !silo.HasCrashed)
        {
            var silence = since == default ? default : _absences.Where(absence => absence.Silo == reporter && absence.End > since)
                .Aggregate(Now - since, (rest, absence) => rest - ((absence.End < Now ? absence.End : Now) - (absence.Start > since ? absence.Start : since)));
            var ofListed = votesOnSilence ? OfSilence : TimeSpan.MaxValue;
            if (silence < (cluster.Instances.Exists(instance => instance.Machine == silo.Machine) ? ofListed : OfDeleted))
            {
                throw new ViolationException("patience", $"{reporter} reports {silo}, which it has found silent at all ports for {silence.TotalSeconds:F1} s");
            }
        }

        if (await HasMajorityAsync(reporter) && decide() == report && _votes.TryGetValue(silo, out var votes))
        {
            votes.Add(reporter);
            _ = (report == DeathReport.Declaration || votes.Count >= Math.Min(2, (_votes.Count + 1) / 2)) && _votes.Remove(silo);
        }
    }

    private static async Task<bool> HasMajorityAsync(NodeProcess silo)
    {
        using var timeout = new CancellationTokenSource(DeathRule.Step, silo.Time);
        Task reading = silo.HasCrashed ? Task.FromCanceled(new(canceled: true)) : silo.Node.Table.ReadAllAsync(timeout.Token);
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return reading.IsCompletedSuccessfully;
    }

    private sealed class Watch(DeathLedger ledger, NodeProcess reporter, NodeProcess silo, ClusterMember suspect, DeathTimeouts timeouts)
        : SuspectMonitor(reporter.Node, suspect, timeouts, reporter.Time)
    {
        protected override bool IsPending => ledger.IsActive(silo) && !reporter.HasCrashed;

        protected override bool MayReportSilence => true;

        protected override bool IsSilo(ClusterMember member) => true;

        protected override bool IsSameSilo(ClusterMember successor) => false;

        protected override Task<PortProbeResult> CheckPortsAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
            ledger.CheckPortsAsync(reporter, silo, timeout);

        protected override Task<bool> HasMajorityAsync(CancellationToken cancellationToken) => DeathLedger.HasMajorityAsync(reporter);

        protected override Task ReportAsync(Func<DeathReport> decide, CancellationToken cancellationToken) => ledger.ReportAsync(reporter, silo, decide);
    }
}
