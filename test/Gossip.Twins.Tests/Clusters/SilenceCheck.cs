namespace Gossip.Twins.Tests;

/// <summary>Checks that no new grain and no call of a client goes to a silo that stands still, and that it gets both again afterwards.</summary>
internal sealed class SilenceCheck(TwinCluster cluster, Fault fault)
{
    /// <summary>Several times what gossip needs for a suspicion, because the twins share busy processors.</summary>
    private static readonly TimeSpan Detection = TimeSpan.FromSeconds(12);

    /// <summary>Covers the calls that a pause of their own sender has delayed until the fault's end.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(2);

    private readonly AppProcess _victim = cluster.Silos.Skip(fault.Victim).Concat(cluster.Silos).First();
    private TimeSpan _began;

    private IEnumerable<AppProcess> Others => Recovery.Running(cluster.Processes).Where(process => process != _victim);

    /// <summary>One of two silos is no minority, so the other ignores its suspicion.</summary>
    public static bool Applies(TwinCluster cluster, Fault fault) =>
        fault.Kind is FaultKind.Pause or FaultKind.Freeze && fault.Length > Detection + Margin && cluster.Silos.Count > 2;

    /// <summary>Waits until each process gives the silo work. Otherwise the fault would show nothing, and there would be nothing to return.</summary>
    public async Task BeginAsync()
    {
        await cluster.SendToAllAsync(Command.Visit, cluster.Round);
        await WaitForWorkAsync(after: TimeSpan.Zero, "before the fault");
        _began = Protocol.Now;
    }

    public IEnumerable<string> FindCallsToSilent() =>
        from process in Others
        from visit in process.Status?.Visits ?? []
        where visit.Began > _began + Detection && visit.Began < _began + fault.Length - Margin
        where visit.Silo is null || visit.Silo == _victim.View?.Address
        select $"{process} after {(visit.Began - _began).TotalSeconds:0} s";

    public Task WaitForReturnAsync() => WaitForWorkAsync(_began + fault.Length, "after its return");

    private Task WaitForWorkAsync(TimeSpan after, string when) => Recovery.WaitAsync(() => Others
        .Where(process => !_victim.Process.HasExited && !process.Status!.Visits.Any(visit => visit.Began > after && visit.Silo == _victim.View?.Address))
        .Select(process => $"{process} gives {_victim} no work {when}")
        .FirstOrDefault());
}
