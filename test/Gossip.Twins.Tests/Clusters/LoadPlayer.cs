using Xunit;

namespace Gossip.Twins.Tests;

/// <summary>Lets all silos of a cluster give jobs to each other, and waits until the jobs have ended.</summary>
internal sealed class LoadPlayer(TwinCluster cluster)
{
    // Each silo alone sends more than a handler's queue holds by default.
    private const int BurstJobs = 3000;
    private const int HangingJobs = 1500;

    /// <summary>Too many to end within their timeout, if they have to run one at a time.</summary>
    private const int NeighbourJobs = 500;

    public async Task BurstAsync()
    {
        await SendToSilosAsync(Command.SendQuickJobs, BurstJobs);
        await WaitForAsync(JobKind.Quick);
    }

    /// <summary>The hanging jobs outlast the quick ones. So a quick job that waits for them times out, however fast the machine is.</summary>
    public async Task HangAsync(TimeSpan headStart)
    {
        await SendToSilosAsync(Command.SendHangingJobs, HangingJobs);
        await Task.Delay(headStart, TestContext.Current.CancellationToken);
        await SendToSilosAsync(Command.SendQuickJobs, NeighbourJobs);
        await WaitForAsync(JobKind.Quick);
        await SendToSilosAsync(Command.ReleaseJobs, cluster.Round);
        await WaitForAsync(JobKind.Hanging);
    }

    private Task SendToSilosAsync(Command command, int number) => Task.WhenAll(cluster.Silos.Select(silo => silo.SendAsync(command, number)));

    private Task WaitForAsync(JobKind kind) => Recovery.WaitAsync(() => Recovery.Running(cluster.Silos)
        .Where(silo => !silo.BurstsOf(cluster.Round).Any(burst => burst.Kind == kind))
        .Select(silo => $"the {kind} jobs of {silo} do not end")
        .FirstOrDefault());
}
