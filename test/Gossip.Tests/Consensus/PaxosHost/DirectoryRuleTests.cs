using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>A data directory belongs to one node, which keeps its identity and its table at any address.</summary>
[Real]
public sealed class DirectoryRuleTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("gossip-owner-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Node_with_a_new_address_keeps_its_identity_and_its_table()
    {
        LoopbackNode.SkipWithOneLoopbackAddress();
        NodeId id;
        await using (var first = await StartAsync(options => options.BindAddress = "127.0.0.1:0"))
        {
            id = first.Id;
            Assert.True(await first.Table.InsertRowAsync("row", new byte[1], (await first.Table.ReadAllAsync(Token)).Version, cancellationToken: Token));
        }

        await using var moved = await StartAsync(options => options.BindAddress = "127.0.0.2:0");
        Assert.Equal(id, moved.Id);
        Assert.NotNull((await moved.Table.ReadAllAsync(Token)).Find("row"));
    }

    [Fact]
    public async Task Member_that_moved_is_found_at_its_new_address()
    {
        LoopbackNode.SkipWithOneLoopbackAddress();
        await using var cluster = new LocalCluster();
        await using var other = await cluster.AddAsync();
        var options = cluster.Options(options => options.Table = new TableOptions { DataDirectory = _directory, Founding = TableFounding.Never });
        options.Seeds.Add(LocalCluster.Address(other));
        await using (var first = await GossipNode.StartAsync(options, cancellationToken: Token))
        {
            await other.SeesAsync(first.Id, MemberState.Alive);
        }

        options.BindAddress = "127.0.0.2:0";
        await using var moved = await GossipNode.StartAsync(options, cancellationToken: Token);
        await Awaiting.UntilAsync(
            () => LocalCluster.Sees(other, moved) is { State: MemberState.Alive, Address: var address } && address.Equals(moved.View.Local.Address));
        Assert.Equal(2, other.View.Members.Length);
    }

    /// <summary>Where nodes are found by name, a node can get the former address of another one.</summary>
    [Fact]
    public async Task New_directory_at_a_used_address_gets_a_new_id_if_seeds_are_names()
    {
        var address = LocalCluster.NewAddress();
        List<NodeId> ids = [];
        foreach (var name in new[] { "a", "b" })
        {
            await using var node = await StartAsync(options =>
            {
                options.BindAddress = address;
                options.Seeds.Add("nobody.invalid");
                options.Table!.DataDirectory = Path.Combine(_directory, name);
            });
            ids.Add(node.Id);
        }

        Assert.NotEqual(ids[0], ids[1]);
    }

    [Fact]
    public async Task Name_as_NodeId_gives_the_same_identity_at_any_address()
    {
        await using var first = await StartAsync(options => (options.NodeId, options.Table) = ("shop-0", null));
        await using var again = await StartAsync(options => (options.NodeId, options.Table) = ("shop-0", null));
        await using var other = await StartAsync(options => (options.NodeId, options.Table) = ("shop-1", null));
        Assert.Equal(NodeId.Derive("owner", "shop-0"), first.Id);
        Assert.Equal(first.Id, again.Id);
        Assert.NotEqual(first.Id, other.Id);
    }

    [Fact]
    public async Task Directory_takes_the_first_name_of_its_node_and_refuses_another()
    {
        NodeId id;
        await using (var unnamed = await StartAsync())
        {
            id = unnamed.Id;
        }

        foreach (var name in new[] { "shop-0", null, "shop-0" })
        {
            await using var named = await StartAsync(options => options.NodeId = name);
            Assert.Equal(id, named.Id);
        }

        var error = await Assert.ThrowsAsync<TableStoreException>(() => StartAsync(options => options.NodeId = "shop-1"));
        Assert.Equal(TableStoreFailure.OfAnotherNode, error.Failure);
        Assert.Contains("'shop-0'", error.Message, StringComparison.Ordinal);
        Assert.Contains("'shop-1'", error.Message, StringComparison.Ordinal);
        await using var exact = await StartAsync(options => options.NodeId = $"{id}");
        Assert.Equal(id, exact.Id);
    }

    [Theory]
    [InlineData(nameof(GossipOptions.ClusterName))]
    [InlineData(nameof(GossipOptions.ServiceId))]
    public async Task Directory_of_another_cluster_is_refused_with_both_names(string option)
    {
        await using (await StartAsync(options => options.ServiceId = "owner"))
        {
        }

        var error = await Assert.ThrowsAsync<TableStoreException>(() => StartAsync(options =>
            (options.ClusterName, options.ServiceId) = option == nameof(GossipOptions.ClusterName) ? ("renamed", "owner") : ("owner", "renamed")));
        Assert.Equal(TableStoreFailure.OfAnotherCluster, error.Failure);
        Assert.Contains(option, error.Message, StringComparison.Ordinal);
        Assert.Contains("'owner'", error.Message, StringComparison.Ordinal);
        Assert.Contains("'renamed'", error.Message, StringComparison.Ordinal);
    }

    private Task<GossipNode> StartAsync(Action<GossipOptions>? configure = null)
    {
        var options = new GossipOptions
        {
            ClusterName = "owner",
            BindAddress = LocalCluster.AnyPort,
            Profile = GossipProfile.Local,
            SeedsMustResolve = false,
            Table = new TableOptions { DataDirectory = _directory, Founding = TableFounding.Single },
        };
        configure?.Invoke(options);
        return GossipNode.StartAsync(options, cancellationToken: Token);
    }
}
