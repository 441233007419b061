using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.World;

/// <summary>Two releases of a chart have one key and the same names. A pod of the second gets the address of a killed pod of the first.</summary>
internal static class TwoReleases
{
    public static async Task PlayAsync(Deployment cluster)
    {
        var world = cluster.World;
        var killed = cluster[2];
        killed.IsWanted = false;
        await cluster.CrashAsync(killed);
        var cut = cluster.CutOffAsync([killed], 30);
        var stranger = new NodeProcess(world, killed.Machine, disk: null, options =>
        {
            options.Table = new TableOptions { AcceptLoss = true };
            options.EncryptionKeys.Add(killed.Node.Options.EncryptionKeys[0]);
            options.Seeds.Add($"{world.Network.AddressOf(killed.Machine)}");
            options.SeedsListAllNodes = true;
            options.NodeId = "stranger";
        });
        await cut;
        await world.PassAsync(90);

        foreach (var process in new[] { cluster[0].Process, stranger })
        {
            var health = await process.CheckHealthAsync();
            if (health.Status != HealthStatus.Degraded || !health.Description!.Contains("its own key", StringComparison.Ordinal))
            {
                throw new ViolationException("advice", $"{process} is {health.Status}: {health.Description}");
            }
        }

        await stranger.StopAsync();
    }
}
