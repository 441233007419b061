using Gossip.Node;
using Gossip.Paxos;
using Gossip.Testing;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>Replicas on one machine have the same data directory setting.</summary>
[Real]
public sealed class ReplicaDirectoryTests : IAsyncDisposable
{
    private readonly LocalCluster _cluster = new() { StopsAtOnce = true };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Root => _cluster.DirectoryOf("shared");

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Replicas_that_start_together_find_their_data_at_other_ports()
    {
        var before = await StartThreeAsync();
        await before[0].Store.SetAsync("cart", "book", Token);
        await Task.WhenAll(before.Select(_cluster.KillAsync));

        var after = await StartThreeAsync();

        Assert.Equal(before.Select(node => node.Id).Order(), after.Select(node => node.Id).Order());
        Assert.Equal("book", await after[1].Store.GetAsync<string>("cart", Token));
        Assert.Equal(["replica-2", "replica-3"], Directory.GetDirectories(Root, "replica-*").Select(Path.GetFileName).Order());

        Task<GossipNode[]> StartThreeAsync()
        {
            string[] seeds = [LocalCluster.NewAddress(), LocalCluster.NewAddress(), LocalCluster.NewAddress()];
            return Task.WhenAll(seeds.Select(address => Task.Run(() => StartAsync(address, seeds))));
        }
    }

    [Fact]
    public async Task Only_seed_creates_the_table_although_it_starts_last()
    {
        var seed = LocalCluster.NewAddress();
        var early = await StartAsync(LocalCluster.AnyPort, [seed]);

        await (await StartAsync(seed, [seed])).Store.SetAsync("cart", "book", Token);

        Assert.Equal("book", await early.Store.GetAsync<string>("cart", Token));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Replica_with_a_name_or_a_fixed_port_gets_its_own_directory_again(bool isNamed)
    {
        string[] seeds = [LocalCluster.NewAddress(), LocalCluster.NewAddress()];
        var (first, second) = (await StartReplicaAsync(0), await StartReplicaAsync(1));
        await Task.WhenAll(_cluster.KillAsync(first), _cluster.KillAsync(second));

        Assert.Equal(second.Id, (await StartReplicaAsync(1)).Id);
        Assert.Equal(first.Id, (await StartReplicaAsync(0)).Id);

        Task<GossipNode> StartReplicaAsync(int index) =>
            StartAsync(isNamed ? LocalCluster.AnyPort : seeds[index], seeds, options => options.NodeId = isNamed ? $"web-{index}" : null);
    }

    /// <summary>The second process is its own only seed, so it would create a table at once.</summary>
    [Fact]
    public async Task Further_process_creates_no_table_beside_one_that_exists()
    {
        var first = await StartAloneAsync();
        var address = LocalCluster.NewAddress();

        var second = await StartAsync(address, [address]);

        await Awaiting.UntilAsync(async () => await second.GetTableStatusAsync(Token) is var status
            && (status.Voters.Length > 0 || status.Diagnosis.Contains($"'{Root}' of another replica holds a table", StringComparison.Ordinal)));
        Assert.Empty((await second.GetTableStatusAsync(Token)).Voters);
        await second.JoinAsync([LocalCluster.Address(first)], Token);
        Assert.Equal("book", await second.Store.GetAsync<string>("cart", Token));
    }

    [Fact]
    public async Task Directory_without_a_note_counts_as_having_a_table()
    {
        await StartAloneAsync();
        var earlier = Directory.CreateDirectory(_cluster.DirectoryOf("earlier")).FullName;
        File.Copy(Path.Combine(Root, "identity"), Path.Combine(earlier, "identity"));

        Assert.True(Assert.Single(ReplicaDirectory.List(earlier)) is { Metadata: null, HasTable: true, IsInUse: false });
    }

    [Fact]
    public void Directory_of_an_earlier_release_is_taken_first_and_gets_no_sibling_while_it_runs()
    {
        var identity = new ReplicaIdentity(ReplicaIdentity.SmallVersion, Guid.NewGuid(), new NodeId(1), OpenCount: 1, IsOutdated: false, Guid.NewGuid(), null);
        var earlier = new ReplicaDirectory("root", 1, Identity: identity);
        var standby =
            new ReplicaDirectory("root/replica-2", 2, Identity: identity, Metadata: new ReplicaMetadata("", HasTable: true, 0, Epoch: 1, IsVoter: false, ""));

        Assert.Same(earlier, DirectoryRule.Choose(new GossipOptions(), "root", [earlier, standby]));
        var error = Assert.Throws<TableStoreException>(() => DirectoryRule.Choose(new GossipOptions(), "root", [earlier with { IsInUse = true }]));
        Assert.Equal(TableStoreFailure.InUse, error.Failure);
    }

    [Fact]
    public async Task Second_run_of_a_node_is_refused_and_leaves_no_directory()
    {
        var first = await StartAloneAsync(options => options.NodeId = "web-0");
        string[] seeds = [LocalCluster.Address(first)];

        var error = await Assert.ThrowsAsync<TableStoreException>(() => StartAsync(LocalCluster.AnyPort, seeds, options => options.NodeId = "web-0"));
        await Assert.ThrowsAsync<GossipBindException>(() => StartAsync(seeds[0], seeds));

        Assert.Equal(TableStoreFailure.InUse, error.Failure);
        Assert.Empty(Directory.GetDirectories(Root, "replica-*"));
    }

    [Fact]
    public async Task New_cluster_name_is_refused_while_the_old_cluster_has_all_directories()
    {
        await StartAloneAsync();
        var address = LocalCluster.NewAddress();

        var error = await Assert.ThrowsAsync<TableStoreException>(() =>
            StartAsync(address, [address], options => (options.ClusterName, options.AllowClusterRename) = ("green", true)));

        Assert.Equal(TableStoreFailure.OfAnotherCluster, error.Failure);
        Assert.Contains($"is '{_cluster.Name}', and this node's is 'green'", error.Message, StringComparison.Ordinal);
        Assert.Contains("first stop the nodes that still run", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restart_that_overlapped_the_old_process_takes_the_directory_with_the_vote()
    {
        var old = await StartAloneAsync();
        var next = await StartAsync(LocalCluster.AnyPort, [LocalCluster.Address(old)]);
        await next.Store.GetAsync<string>("cart", Token);
        await Awaiting.UntilAsync(() => old.View.Find(next.Id)?.SystemMetadata.ContainsKey("coordination") == true);
        await old.StopAsync(Token);
        await next.Store.SetAsync("cart", "pen", Token);
        await _cluster.KillAsync(next);

        var again = await StartAsync(LocalCluster.AnyPort, []);

        Assert.Equal(next.Id, again.Id);
        Assert.Equal("pen", await again.Store.GetAsync<string>("cart", Token));
    }

    [Fact]
    public async Task Fewer_replicas_than_before_are_told_of_the_unused_directories()
    {
        using var log = new LogLines();
        await using var cluster = await GossipTestCluster.StartAsync(["a", "b", "c"], options => options.Table!.DataDirectory = Root, log, Token);
        await cluster.AdvanceAsync(ReplicaMetadataWriter.UnusedDelay * 2, Token);
        Assert.Equal(0, log.Count("belong to replicas that are not running"));
        foreach (var name in cluster.Nodes.Keys.ToList())
        {
            await cluster.KillAsync(name);
        }

        var node = await cluster.AddAsync("a", cancellationToken: Token);
        await cluster.AdvanceAsync(ReplicaMetadataWriter.UnusedDelay * 2, Token);

        var unused = $"data directories '{Path.Combine(Root, "replica-2")}', '{Path.Combine(Root, "replica-3")}'";
        Assert.Contains(unused, await log.FirstAsync("belong to replicas that are not running"), StringComparison.Ordinal);
        Assert.Contains(unused, (await node.GetTableStatusAsync(Token)).Diagnosis, StringComparison.Ordinal);
    }

    private async Task<GossipNode> StartAloneAsync(Action<GossipOptions>? configure = null)
    {
        var first = await StartAsync(LocalCluster.NewAddress(), [], options =>
        {
            options.StopTimeout = TimeSpan.FromMinutes(1); // the vote must move, however busy the machine is
            configure?.Invoke(options);
        });
        await first.Store.SetAsync("cart", "book", Token);
        return first;
    }

    private Task<GossipNode> StartAsync(string address, string[] seeds, Action<GossipOptions>? configure = null) => _cluster.AddAloneAsync(options =>
    {
        (options.BindAddress, options.Table) = (address, new TableOptions { DataDirectory = Root, OperationTimeout = TimeSpan.FromMinutes(1) });
        Array.ForEach(seeds, options.Seeds.Add);
        configure?.Invoke(options);
    });
}
