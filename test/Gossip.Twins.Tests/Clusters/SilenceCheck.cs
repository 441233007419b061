namespace Gossip.Twins.Tests;

/// <summary>Checks that no new grain and no call of a client goes to a silo that stands still, and that it gets both again afterwards.</summary>
internal sealed class SilenceCheck(TwinCluster cluster, Fault fault)
{
    /// <summary>Several times what gossip needs for a suspicion, because the twins share busy processors.</summary>
    private static readonly TimeSpan Detection = TimeSpan.FromSeconds(12);

    /// <summary>Covers the calls that a pause of their own sender has delayed until the fault's end.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(2);

    private readonly AppProcess _victim = cluster.Silos.Skip(fault.Victim).Concat(cluster.Silos).First();
    private readonly TimeSpan _began = Protocol.Now;

    private IEnumerable<AppProcess> Others => Recovery.Running(cluster.Processes).Where(process => process != _victim);

    /// <summary>One of two silos is no minority, so the other ignores its suspicion.</summary>
    public static bool Applies(TwinCluster cluster, Fault fault) =>
        fault.Kind is FaultKind.Pause or FaultKind.Freeze && fault.Length > Detection + Margin && cluster.Silos.Count > 2;

    public Task BeginAsync() => cluster.SendToAllAsync(Command.Visit, cluster.Round);

    public IEnumerable<string> FindCallsToSilent() =>
        from process in Others
        from visit in process.Status?.Visits ?? []
        where visit.Began > _began + Detection && visit.Began < _began + fault.Length - Margin
        where visit.Silo is null || visit.Silo == _victim.View?.Address
        select $"{process} after {(visit.Began - _began).TotalSeconds:0} s";

    public Task WaitForReturnAsync() => Recovery.WaitAsync(() => Others
        .Where(process => !_victim.Process.HasExited && !process.Status!.Visits.Any(IsReturn))
        .Select(process => $"{process} gives {_victim} no work after its return")
        .FirstOrDefault());

    private bool IsReturn(Visit visit) => visit.Began > _began + fault.Length && visit.Silo == _victim.View?.Address;
}
