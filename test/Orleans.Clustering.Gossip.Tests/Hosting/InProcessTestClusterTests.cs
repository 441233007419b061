using Gossip;
using Gossip.Tests.Node;
using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class InProcessTestClusterTests
{
    private const int Type = 200;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Once its code is compiled, a cluster often starts before gossip has found all silos.</summary>
    [Fact]
    public async Task First_sends_reach_all_silos_without_a_wait()
    {
        for (var run = 0; run < 4; run++)
        {
            await DeployAndSendAsync();
        }
    }

    /// <summary>The silos' gossip ports do not follow from their silo ports, so the client must learn them.</summary>
    private static async Task DeployAndSendAsync()
    {
        var seed = LocalCluster.NewAddress();
        var builder = new InProcessTestClusterBuilder(initialSilosCount: 3);
        builder.Options.ConfigureFileLogging = false;
        builder.ConfigureSilo((test, silo) => silo.UseSmallCache().UseGossipClustering(options =>
        {
            options.BindAddress = test.SiloName == "Silo_0" ? seed : LocalCluster.AnyPort;
            options.Seeds.Add(seed);
            options.Tags.Add("web");
            options.Metadata["name"] = test.SiloName;
        }));
        builder.ConfigureClient(static client => client.AddGossip());
        await using var cluster = builder.Build();

        await cluster.DeployAsync(Token);

        var nodes = cluster.Silos.Select(static silo => silo.ServiceProvider.GetRequiredService<GossipNode>()).ToList();
        nodes.ForEach(static node => node.Messages.Handle(Type, static (_, _) => default));
        foreach (var sender in nodes.Prepend(cluster.Client.ServiceProvider.GetRequiredService<GossipNode>()))
        {
            var named = Target.Silos("web").Where(MetadataFilter.Exists("name"));
            var result = await sender.Messages.SendAsync(named, Type, MessagePayload.Empty, cancellationToken: Token);
            Assert.True(result is { Succeeded: true, Targets.Length: 3 }, $"{sender.View.Local}: {string.Join("; ", result.Targets)}");
        }
    }
}
