using Gossip;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class ChainTests
{
    [Fact]
    public async Task Burst_whose_handler_awaits_itself_through_grains_does_not_deadlock()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var silo = await cluster.AddSiloAsync(static silo => silo.AddGossip());
        var (messages, grains) = (silo.Get<GossipNode>().Messages, silo.Get<IGrainFactory>());
        using var handler = messages.Handle<Baton>(async (baton, _, _) =>
            await (baton.Left > 0 ? grains.GetGrain<IRunnerGrain>(Guid.NewGuid()).PassAsync(baton.Left - 1) : Task.CompletedTask));

        var results = await Task.WhenAll(Enumerable.Range(0, 600).Select(_ =>
            messages.SendAsync(Target.Silos(), new Baton(Left: 2), cancellationToken: TestContext.Current.CancellationToken).AsTask()));

        Assert.All(results, static result => Assert.True(result.Succeeded));
    }
}

[GenerateSerializer]
internal sealed record Baton(int Left);

internal interface IRunnerGrain : IGrainWithGuidKey
{
    Task PassAsync(int left);
}

internal sealed class RunnerGrain(GossipNode node) : Grain, IRunnerGrain
{
    public async Task PassAsync(int left) => (await node.Messages.SendAsync(Target.Silos(), new Baton(left))).EnsureHandled();
}
