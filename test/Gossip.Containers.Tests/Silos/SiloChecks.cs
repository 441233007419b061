using Gossip.Testcontainers;
using Node;
using Xunit;

namespace Gossip.Containers.Tests.Silos;

/// <summary>Assertions for the silos of <see cref="SiloProgram"/>. No call is retried.</summary>
internal static class SiloChecks
{
    /// <summary>Calls all grains, and sends a message by tag, from the client and through each running silo.</summary>
    /// <remarks>
    /// That also activates the sending grains. Orleans asks its grain directory at a first call, even to a stateless worker, and fails the call if the silo
    /// with that part of the directory dies.
    /// </remarks>
    public static async Task AssertAllCallsSucceedAsync(this SiloCluster cluster)
    {
        var running = cluster.Running();
        string[] tagged = [.. running.Select(static silo => silo.Name).Intersect(["ana", "cy"])];
        await cluster.AssertClientReachesAsync(tagged);
        await AssertGrainsAnswerAsync(running);
        foreach (var sender in running)
        {
            Assert.Equal(0, await cluster.AssertReachesAsync(sender.Name, "even", tagged));
        }
    }

    /// <summary>The client's message must reach exactly these silos with the tag "even", and each grain must answer it.</summary>
    public static async Task AssertClientReachesAsync(this SiloCluster cluster, params string[] tagged)
    {
        var result = await cluster.Messages.SendAsync(Target.Silos("even"), new SiloNote("client"), TestContext.Current.CancellationToken);
        Assert.True(result.Succeeded, $"{result}");
        Assert.Equal(tagged, result.Targets.Select(each => cluster.Node.View.Find(each.Target.Id)!.Name).Order(StringComparer.Ordinal));
        await Task.WhenAll(Enumerable.Range(0, GrainCalls.Grains).Select(key => cluster.Client.GetGrain<IPlaceGrain>(key).WhereAsync()));
    }

    /// <summary>Each grain must answer the first call through each silo, and have only one activation.</summary>
    public static async Task AssertGrainsAnswerAsync(params SiloContainer[] silos)
    {
        for (var key = 0; key < GrainCalls.Grains; key++)
        {
            var activations = await Task.WhenAll(silos.Select(silo => silo.TryCallAsync(key)));
            Assert.All(activations, Assert.NotNull);
            Assert.Single(activations.Distinct());
        }
    }

    /// <summary>Sends once. Exactly the expected silos must handle the message, once each. Returns the number of targets that failed.</summary>
    public static async Task<int> AssertReachesAsync(this SiloCluster cluster, string sender, string tag, params string[] expected)
    {
        var text = $"{Guid.NewGuid():N}";
        var results = await cluster[sender].SendAsync(tag, text);

        Assert.True(
            results.Count(static result => result.Outcome == "Handled") == expected.Length,
            $"{sender} to {tag}: {string.Join(", ", results.AsEnumerable())}");
        foreach (var silo in cluster.Running())
        {
            var report = await silo.ReportAsync();
            Assert.Equal(expected.Count(silo.Name.Equals), report.Received.Count(text.Equals));
        }

        return results.Length - expected.Length;
    }

    /// <summary>Gets the messages and reminders that the running processes have received.</summary>
    public static async Task<HashSet<string>> ReadReceivedAsync(this SiloCluster cluster)
    {
        var reports = await Task.WhenAll(cluster.Running().Select(static silo => silo.ReportAsync()));
        return [.. reports.SelectMany(static report => report.Received)];
    }
}
