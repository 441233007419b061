namespace Gossip.World;

/// <summary>Scenarios in which most instances stop at once, and slowly. Each stop is clean, so the seats must reach the instances that stay.</summary>
internal static class Shrinking
{
    private const int Staying = 3;
    private const int SlowMessage = 900;

    /// <param name="cluster">The cluster.</param>
    /// <param name="spread">The seconds between the first signal and the last.</param>
    /// <param name="work">The most seconds for which a handler holds up a stop.</param>
    /// <param name="stall">The most seconds for which a process waits for a processor, again and again.</param>
    public static async Task ShrinkAsync(Deployment cluster, double spread, double work, double stall)
    {
        cluster.IsIdle = true;

        // Seats go to the lowest ids first, so the instances that stay are the last choice.
        var all = cluster.Wanted.OrderBy(static one => one.Node.Id).ToList();
        var staying = all.Where(static one => !one.Node.TableOrNull!.Agreement.Engine.IsVoter).TakeLast(Staying);
        var stops = Task.WhenAll(all.Except(staying).Select(one => StopSlowlyAsync(cluster, one, spread, work)));
        await Task.WhenAll(all.Select(one => StarveAsync(cluster, one.Process, stall, stops)));
        await stops;

        await Recovery.DemandWorkingAsync(cluster);
        if (cluster.Registers.HasSuccessor)
        {
            throw new ViolationException("pods", "clean stops lost the majority");
        }
    }

    private static async Task StopSlowlyAsync(Deployment cluster, Instance instance, double spread, double work)
    {
        var world = cluster.World;
        var node = instance.Node;
        await world.PassAsync(world.Between(0, spread));
        node.Messages.Handle(SlowMessage, async (_, _) => await instance.Process.PassAsync(world.Between(work / 2, work)));
        Task sending = node.Messages.SendAsync(Target.Node(node.Id).IncludingSelf(), SlowMessage, MessagePayload.Empty).AsTask();
        await instance.Process.PassAsync(0.01);
        instance.IsWanted = false;
        await cluster.StopAsync(instance);
        await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task StarveAsync(Deployment cluster, NodeProcess process, double stall, Task until)
    {
        while (stall > 0 && !until.IsCompleted)
        {
            await cluster.Faults.PauseAsync(process, cluster.World.Between(0, stall));
            await cluster.World.PassAsync(0.02);
        }
    }
}
