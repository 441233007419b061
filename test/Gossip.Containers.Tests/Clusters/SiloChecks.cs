using Xunit;

namespace Gossip.Containers.Tests.Clusters;

/// <summary>Waits and assertions for containers that run silos.</summary>
internal static class SiloChecks
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Waits until Orleans and gossip both list exactly the running silos.</summary>
    public static async Task SettleAsync(this ContainerCluster cluster)
    {
        NodeContainer[] running = [.. cluster.Running];
        await SettleAsync(running);
        await ContainerCluster.AwaitAsync(running, report => report.Members
            .Where(static member => member is { State: not ("Dead" or "Left"), Tags: not [] })
            .Select(static member => member.Name)
            .Order(StringComparer.Ordinal)
            .SequenceEqual(running.Select(static silo => silo.Name)));
    }

    /// <summary>Waits until each of these silos lists that many silos as active, and all others as dead.</summary>
    public static Task SettleAsync(NodeContainer[] silos) => ContainerCluster.AwaitAsync(
        silos,
        static (silo, token) => silo.TrySilosAsync(token),
        rows => rows.Count(static row => row.Status == "Active") == silos.Length && rows.All(static row => row.Status is "Active" or "Dead"));

    /// <summary>Calls all grains, and sends a message by tag, through each running silo.</summary>
    /// <remarks>
    /// That also activates the sending grains. Orleans asks its grain directory at a first call, even to a stateless worker, and fails the call if the silo
    /// with that part of the directory dies.
    /// </remarks>
    public static async Task AssertAllCallsSucceedAsync(this ContainerCluster cluster)
    {
        await AssertGrainsAnswerAsync([.. cluster.Running]);
        var tagged = cluster.Nodes.Where(static (silo, index) => silo.IsRunning && int.IsEvenInteger(index)).ToArray();
        foreach (var sender in cluster.Running)
        {
            Assert.Equal(0, await cluster.AssertReachesAsync(sender, ContainerCluster.EvenTag, tagged));
        }
    }

    /// <summary>Each grain must answer the first call through each silo, and have only one activation.</summary>
    public static async Task AssertGrainsAnswerAsync(NodeContainer[] silos)
    {
        for (var key = 0; key < GrainCalls.Grains; key++)
        {
            var activations = await Task.WhenAll(silos.Select(silo => silo.TryCallAsync(key, Token)));
            Assert.All(activations, Assert.NotNull);
            Assert.Single(activations.Distinct());
        }
    }

    /// <summary>Gets the messages and reminders that the running processes have received.</summary>
    public static async Task<HashSet<string>> ReadReceivedAsync(this ContainerCluster cluster)
    {
        var reports = await Task.WhenAll(cluster.Running.Select(static silo => silo.TryReportAsync(Token)));
        return [.. reports.SelectMany(static report => report?.Received ?? [])];
    }
}
