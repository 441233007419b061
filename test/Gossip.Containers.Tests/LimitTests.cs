using DotNet.Testcontainers.Builders;
using Gossip.Containers.Tests.Clusters;
using Gossip.Containers.Tests.Images;
using Gossip.Tests;
using Xunit;

namespace Gossip.Containers.Tests;

/// <summary>Tests nodes with little memory or a full disk while all use the table.</summary>
[Real]
public sealed class LimitTests(NodeImage image) : ContainerTest(image)
{
    private const int Founders = 3;
    private const string DataFolder = "/data";

    /// <summary>Smaller than the size at which the log of the table is rewritten.</summary>
    private const string SmallDisk = "128k";

    private const string LargeDisk = "64m";

    /// <summary>Twice what the program takes on a machine with much memory.</summary>
    private const long LittleMemory = 192 * 1024 * 1024;

    [Fact]
    [Full]
    public async Task Node_with_a_full_disk_stops_voting_and_a_spare_replaces_it()
    {
        var cluster = await StartAsync(Founders, WithDisk);
        var full = cluster.Nodes[0];
        await ContainerCluster.AwaitAsync(cluster.Nodes, static report => report.Table is { HasSeat: true, Acceptors: Founders });
        var spare = await cluster.AddAsync(WithDisk); // only nodes with a directory vote beside others that have one
        await cluster.AwaitAllSeeAllAsync();

        await TableUse.BeginAsync(cluster.Nodes);
        await ContainerCluster.AwaitAsync([full], static report => !report.Table.HasSeat);
        await ContainerCluster.AwaitAsync([spare], static report => report.Table is { HasSeat: true, Acceptors: Founders, Diagnosis: "" });

        await TableUse.AwaitCommitsAsync(cluster.Nodes); // including the former voter
        Assert.True(await TableUse.EndAsync(cluster) > 0);
    }

    [Fact]
    [Full]
    public async Task Nodes_with_little_memory_keep_running()
    {
        const int Rounds = 5;
        var cluster = await StartAsync(
            Founders, static builder => builder.WithCreateParameterModifier(static container => container.HostConfig!.Memory = LittleMemory));
        var lives = await LivesAsync(cluster);
        await TableUse.BeginAsync(cluster.Nodes);
        for (var i = 0; i < Rounds; i++)
        {
            await TableUse.AwaitCommitsAsync(cluster.Nodes);
            await cluster.AwaitAllSeeAllAsync();
        }

        Assert.True(await TableUse.EndAsync(cluster) > 0);
        Assert.Equal(lives, await LivesAsync(cluster));
    }

    private static ContainerBuilder WithDisk(ContainerBuilder builder) => builder
        .WithEnvironment("Gossip__Table__DataDirectory", $"{DataFolder}/table")
        .WithEnvironment("Gossip__Table__AcceptLoss", "true") // the small disk is in memory
        .WithCreateParameterModifier(static container => container.HostConfig!.Tmpfs = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            [DataFolder] = $"size={(container.Hostname == "node-0" ? SmallDisk : LargeDisk)}",
        });

    /// <summary>The process ids. A process that was killed for its memory has none.</summary>
    private static Task<int[]> LivesAsync(ContainerCluster cluster) => Task.WhenAll(cluster.Nodes.Select(static node => node.FindProcessAsync(Token)));
}
