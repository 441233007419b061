namespace Gossip.World;

/// <summary>Records when a copied directory gets to run because no node could have stopped it. Those are the causes of two known limits.</summary>
internal static class CopyWatch
{
    /// <param name="cluster">The cluster.</param>
    /// <param name="copy">A process that has just started on the copy.</param>
    /// <param name="copiedAt">When the directory was copied.</param>
    public static async Task RunAsync(Deployment cluster, NodeProcess copy, TimeSpan copiedAt)
    {
        var world = cluster.World;
        var others = world.Processes.FindAll(other => other != copy && other is { IsEnding: false, Node.Options.Client: false });
        while (copy is { RunningSince: null, IsEnding: false })
        {
            await world.PassAsync(0.005);
        }

        if (copy.RunningSince is null)
        {
            return;
        }

        others.RemoveAll(static other => other.IsEnding);
        if (others.TrueForAll(other => other.StartedAt > copiedAt && other.Node.Id != copy.Node.Id))
        {
            world.Causes.Add(KnownLimit.OldCopyAfterFullStop);
        }

        var isOnlyVoter = copy.Node.TableOrNull?.Agreement.Engine is { IsVoter: true, Configuration.Majority: 1 };
        if (isOnlyVoter && !others.Exists(other => IsReachableSeed(cluster, copy, other)))
        {
            world.Causes.Add(KnownLimit.CopyOfOnlyVoter);
        }
    }

    private static bool IsReachableSeed(Deployment cluster, NodeProcess copy, NodeProcess other)
    {
        var isSeed = cluster.Layout.ListsAll
            ? cluster.List.HasNamed(other.Machine, copy.Machine, copy.StartedAt)
            : cluster.Layout.IsListedByPlatform || other.Machine <= cluster.Layout.Seeds;
        return isSeed && !other.Time.IsPaused && !cluster.World.Network.IsCut(copy.Machine, other.Machine);
    }
}
