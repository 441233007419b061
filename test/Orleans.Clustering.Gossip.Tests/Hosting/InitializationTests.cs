using System.Net;
using System.Net.Sockets;
using Gossip;
using Gossip.Tests.Node;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests the first call of a silo, which waits for the table and reports what is missing when it fails.</summary>
[Real]
public sealed class InitializationTests
{
    [Fact]
    public void Default_timeout_outlasts_a_succession() => Assert.Equal(TimeSpan.FromMinutes(3), new GossipClusteringOptions().InitializationTimeout);

    [Fact]
    public async Task Failed_initialization_names_the_seeds_it_tried()
    {
        await using var handle = ProviderHandle.Silo("alone", static options =>
        {
            options.BindAddress = "127.0.0.1:0";
            options.Seeds.Add("127.0.0.1:1");
            options.Seeds.Add("127.0.0.1:2");
            options.InitializationTimeout = TimeSpan.FromSeconds(3);
        });

        var error = await Assert.ThrowsAsync<GossipClusteringException>(() => handle.Table.InitializeMembershipTable(true));

        Assert.Contains("127.0.0.1:1, 127.0.0.1:2", error.Message, StringComparison.Ordinal);
        Assert.Contains("other members found: 0", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failed_initialization_names_a_seed_with_a_line_end_on_one_line()
    {
        using var seed = new TcpListener(IPAddress.Loopback, 0); // accepts connections, and never answers
        seed.Start();
        await using var handle = ProviderHandle.Silo("alone", options =>
        {
            options.BindAddress = "127.0.0.1:0";
            options.TcpOnly = true;
            options.Seeds.Add($"{seed.LocalEndpoint}\r\n");
            options.InitializationTimeout = TimeSpan.FromSeconds(3);
        });

        var error = await Assert.ThrowsAsync<GossipClusteringException>(() => handle.Table.InitializeMembershipTable(true));

        Assert.Contains($"The seeds are {seed.LocalEndpoint};", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error.Message);
    }

    [Fact]
    public async Task Initialization_can_be_cancelled()
    {
        await using var handle = ProviderHandle.Silo("alone", static options =>
        {
            options.BindAddress = "127.0.0.1:0";
            options.Seeds.Add("127.0.0.1:1");
        });
        using var cancel = new CancellationTokenSource(TimeSpan.FromMilliseconds(200));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => handle.Table.InitializeMembershipTableAsync(true, cancel.Token));
    }

    [Fact]
    public async Task Failed_initialization_names_a_taken_port_and_holds_none()
    {
        await using var first = await GossipNode.StartAsync(
            new GossipOptions { BindAddress = LocalCluster.NewAddress() }, cancellationToken: TestContext.Current.CancellationToken);
        var address = $"{first.View.Local.Address}";
        await using (var handle = ProviderHandle.Silo("alone", options => options.BindAddress = address))
        {
            var error = await Assert.ThrowsAsync<GossipBindException>(() => handle.Table.InitializeMembershipTable(true));
            Assert.Contains(address, error.Message, StringComparison.Ordinal);
        }

        await first.StopAsync(TestContext.Current.CancellationToken);
        await using var second = await GossipNode.StartAsync(
            new GossipOptions { BindAddress = address }, cancellationToken: TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Silo_at_the_address_of_a_running_silo_does_not_start()
    {
        using var host = new StandInHost();
        await using var living =
            ProviderHandle.Silo("alone", static options => options.BindAddress = "127.0.0.1:0", services: services => host.AddTo(services, At(generation: 1)));
        await living.Table.InitializeMembershipTable(true);
        await using var newcomer = ProviderHandle.Silo(
            "alone",
            options =>
            {
                options.BindAddress = "127.0.0.1:0";
                options.Seeds.Add(living.Address);
                options.InitializationTimeout = TimeSpan.FromSeconds(8);
            },
            services: services => host.AddTo(services, At(generation: 2)));

        await newcomer.Table.ReadAll();
        await newcomer.Node.WatchAsync(TestContext.Current.CancellationToken)
            .FirstAsync(change => change.Current is { IsLocal: false, Metadata.Count: > 0 }, TestContext.Current.CancellationToken);
        var error = await Assert.ThrowsAsync<GossipClusteringException>(() => newcomer.Table.InitializeMembershipTable(true));
        Assert.Contains("Another silo runs at this silo's address, 127.0.0.1:5", error.Message, StringComparison.Ordinal);

        static SiloAddress At(int generation) => SiloAddress.New(new IPEndPoint(IPAddress.Loopback, 5), generation);
    }

    [Fact]
    public async Task Synchronous_disposal_of_the_container_frees_the_port()
    {
        var handle = ProviderHandle.Silo("alone", static options => options.BindAddress = LocalCluster.NewAddress());
        await handle.Table.InitializeMembershipTable(true);
        var address = handle.Address;
        handle.Dispose();
        await using var second = await GossipNode.StartAsync(
            new GossipOptions { BindAddress = address }, cancellationToken: TestContext.Current.CancellationToken);
    }
}
