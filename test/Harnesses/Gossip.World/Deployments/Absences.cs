namespace Gossip.World;

/// <summary>
/// Members that fall silent for long. The others must declare them dead and go on writing the table, and all must be members again afterwards.
/// </summary>
internal static class Absences
{
    public static readonly Layout Five = new(5, Seeds: 3);

    private const double Seconds = 25;

    public static Task PauseAsync(Deployment cluster) => DemandAsync(cluster, cluster.Faults.PauseAsync(cluster[0].Process, Seconds));

    public static Task CutAsync(Deployment cluster, bool isOneWay) => DemandAsync(cluster, cluster.Faults.CutAsync([2, 3, 4, 5], [1], Seconds, isOneWay));

    public static async Task RestartEachAsync(Deployment cluster)
    {
        cluster.IsIdle = true;
        foreach (var instance in cluster.Instances)
        {
            await cluster.StopAsync(instance);
            await DemandTogetherAsync(cluster, [.. cluster.Instances.Except([instance])]);
            await cluster.StartAsync(instance);
            await cluster.World.UntilAsync(Seconds, () => instance.Process.IsRunning);
            await DemandTogetherAsync(cluster, cluster.Instances);
            await Recovery.DemandWorkingAsync(cluster);
        }
    }

    private static async Task DemandAsync(Deployment cluster, Task absenceOfFirst)
    {
        cluster.IsIdle = true;
        await DemandTogetherAsync(cluster, cluster.Instances[1..]);
        await (absenceOfFirst.IsCompleted ? throw new ViolationException("absence", "the others went on only after the fault") : absenceOfFirst);
        await DemandTogetherAsync(cluster, cluster.Instances);
    }

    /// <summary>Each of the instances must see exactly these, and write the table.</summary>
    private static async Task DemandTogetherAsync(Deployment cluster, List<Instance> group)
    {
        var ids = group.Select(static instance => instance.Node.Id).Order().ToList();
        foreach (var node in group.Select(static instance => instance.Node))
        {
            if (!await cluster.World.UntilAsync(Seconds, () => node.View.Present.Select(static member => member.Id).SequenceEqual(ids)))
            {
                throw new ViolationException("absence", $"{node.Instance} sees {string.Join(", ", node.View.Members)}");
            }

            while (!await node.Table.InsertRowAsync($"{cluster.World.Time.Now.Ticks}", new byte[1], (await node.Table.ReadAllAsync()).Version))
            {
                // Another member has written in between.
            }
        }
    }
}
