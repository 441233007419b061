namespace Gossip.World;

/// <summary>Checks the times on which silos rely when they report a member that gossip has declared dead.</summary>
internal static class Silences
{
    /// <summary>The seconds that silos give an unlisted member.</summary>
    private const double Delay = 6;

    private const double Step = 0.1;

    public static async Task PlayAsync(Deployment cluster)
    {
        cluster.IsIdle = true;
        foreach (var victim in cluster.Instances)
        {
            int[] others = [.. cluster.Instances.Where(other => other != victim).Select(static other => other.Machine)];
            await DemandAsync(cluster, victim, isReported: false, cluster.Faults.PauseAsync(victim.Process, 5));
            await DemandAsync(cluster, victim, isReported: false, cluster.Faults.CutAsync([victim.Machine], others, 5));
            await DemandAsync(cluster, victim, isReported: false, cluster.Faults.CutAsync([victim.Machine], others[..1], 15));
            await DemandAsync(cluster, victim, isReported: true, cluster.Faults.PauseAsync(victim.Process, 15));
            await DemandAsync(cluster, victim, isReported: true, cluster.Faults.CutAsync([victim.Machine], others, 15));
        }
    }

    /// <summary>Watches for 13 s, which leaves two of the promised 15 to the report.</summary>
    private static async Task DemandAsync(Deployment cluster, Instance victim, bool isReported, Task fault)
    {
        var dead = 0.0;
        for (var time = 0.0; time < 13; time += Step)
        {
            await cluster.World.PassAsync(Step);
            dead += cluster.Instances.Exists(other => other.Node.View.Find(victim.Node.Id)?.State == MemberState.Dead) ? Step : 0;
        }

        if (isReported ? dead < Delay : dead >= Delay)
        {
            throw new ViolationException("silence", $"{victim} has counted as dead for {dead:F1} s");
        }

        await fault;
        await cluster.World.PassAsync(cluster.World.Between(8, 9));
    }
}
