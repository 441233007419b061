using Gossip.Node;
using Gossip.Testing;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>Data directories move to another cluster name. The table and the store work under the name that has a majority of them.</summary>
[Virtual]
public sealed class ClusterRenameTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("gossip-rename-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Store_works_only_under_the_name_with_a_majority_and_has_one_history()
    {
        await using var cluster = await StartAsync();
        await SetAsync(cluster, "a", "first");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2), Token);

        await MoveAsync(cluster, "green", "a");
        Assert.Contains("comes from cluster 'blue'", await RefusalAsync(cluster, "a"), StringComparison.Ordinal);
        await SetAsync(cluster, "c", "second");

        await MoveAsync(cluster, "green", "b");
        Assert.Equal("second", await GetAsync(cluster, "a"));
        await SetAsync(cluster, "a", "third");
        await RefusalAsync(cluster, "c");
        Assert.True(cluster["a"].View.Local.Metadata.ContainsKey(NodeDirectory.FormerClusterKey));

        await MoveAsync(cluster, "blue", "a", "b");
        Assert.Equal("third", await GetAsync(cluster, "c"));
        Assert.False(cluster["a"].View.Local.Metadata.ContainsKey(NodeDirectory.FormerClusterKey));
    }

    [Fact]
    public async Task New_nodes_create_no_empty_store_beside_one_moved_directory()
    {
        await using var cluster = await StartAsync();
        await SetAsync(cluster, "a", "first");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2), Token);
        await cluster.KillAsync("b");
        await cluster.KillAsync("c");
        await MoveAsync(cluster, "green", "a");
        foreach (var name in new[] { "b", "c" })
        {
            await cluster.AddAsync(
                name,
                options => (options.ClusterName, options.Table!.DataDirectory) = ("green", Path.Combine(_directory, $"new-{name}")),
                Token);
        }

        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2), Token);

        Assert.Contains("Restart the missing voters", await RefusalAsync(cluster, "b"), StringComparison.Ordinal);
        await MoveAsync(cluster, "green", "c");
        Assert.Equal("first", await GetAsync(cluster, "b"));
    }

    [Fact]
    public async Task Directory_that_never_voted_announces_no_former_name()
    {
        await using var cluster = await StartAsync();
        await cluster.AddAsync("d", options => options.ClusterName = "green", Token);

        await MoveAsync(cluster, "blue", "d");

        Assert.False(cluster["d"].View.Local.Metadata.ContainsKey(NodeDirectory.FormerClusterKey));
    }

    [Fact]
    public async Task Directory_of_another_service_is_refused_with_both_names()
    {
        await using var cluster = await StartAsync();
        await cluster.KillAsync("a");

        var error = await Assert.ThrowsAsync<TableStoreException>(
            () => cluster.AddAsync("a", options => (options.ClusterName, options.ServiceId) = ("green", "bank"), Token));

        Assert.Equal(TableStoreFailure.OfAnotherCluster, error.Failure);
        Assert.Contains("its ServiceId is 'shop', and this node's is 'bank'", error.Message, StringComparison.Ordinal);
    }

    private static async Task MoveAsync(GossipTestCluster cluster, string clusterName, params string[] names)
    {
        foreach (var name in names)
        {
            await cluster.KillAsync(name);
            await cluster.AddAsync(name, options => options.ClusterName = clusterName, Token);
        }
    }

    private static Task<StoreEntry?> SetAsync(GossipTestCluster cluster, string name, string value) =>
        cluster.RunAsync(cluster[name].Store.SetAsync("key", value, Token), Token);

    private static Task<string?> GetAsync(GossipTestCluster cluster, string name) =>
        cluster.RunAsync(cluster[name].Store.GetAsync<string>("key", Token), Token);

    private static async Task<string> RefusalAsync(GossipTestCluster cluster, string name) =>
        (await Assert.ThrowsAsync<CoordinationUnavailableException>(() => GetAsync(cluster, name))).Message;

    private Task<GossipTestCluster> StartAsync() => MemoryNodes.StartAsync(
        ["a", "b", "c"],
        options =>
        {
            (options.ClusterName, options.ServiceId, options.AllowClusterRename) = ("blue", "shop", true);
            (options.Table!.DataDirectory, options.Table.OperationTimeout) = (Path.Combine(_directory, options.NodeId!), TimeSpan.FromSeconds(20));
        },
        cancellationToken: Token);
}
