using Gossip;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Gossip beside Microsoft's providers, on real servers. No silo or client is given a seed or a gossip port.</summary>
[Real]
public sealed class AddGossipTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Database.Redis)]
    [InlineData(Database.PostgreSql)]
    public async Task Gossip_rolls_out_and_back_one_silo_at_a_time(string database)
    {
        await using var cluster = new DatabaseCluster(database);
        IHost[] silos = [await cluster.AddSiloAsync(), await cluster.AddSiloAsync()];
        var client = await cluster.AddClientAsync(static client => client.AddGossip());
        await client.UntilHealthAsync(HealthStatus.Degraded, "messages cannot reach them");

        await ReplaceAsync(0, AddWeb);
        await silos[0].UntilHealthAsync(HealthStatus.Degraded, $"{silos[1].Address().Endpoint}");
        Assert.Equal([SendOutcome.Handled, SendOutcome.Unreachable], await SendAsync(silos[0]));

        await ReplaceAsync(1, AddWeb);
        foreach (var host in silos.Append(client))
        {
            await Awaiting.UntilAsync(() => host.Get<GossipSilos>().WithTag("web").Count() == 2);
            await host.UntilHealthAsync(HealthStatus.Healthy);
            Assert.Equal([SendOutcome.Handled, SendOutcome.Handled], await SendAsync(host));
        }

        await cluster.StopAsync(client);
        await ReplaceAsync(0, null);
        await ReplaceAsync(1, null);
        var rows = (await silos[0].Get<IMembershipTable>().ReadAll()).Members.Select(static row => row.Item1);
        Assert.All(rows, static row => Assert.All(row.SuspectTimes ?? [], vote => Assert.Equal(row.SiloAddress, vote.Item1)));

        async Task ReplaceAsync(int index, Action<ISiloBuilder>? release)
        {
            await cluster.StopAsync(silos[index]);
            silos[index] = await cluster.AddSiloAsync(release);
            await CallGrainsAsync(silos);
        }
    }

    [Theory]
    [InlineData(Database.Redis)]
    [InlineData(Database.PostgreSql)]
    public async Task Crashed_silo_is_voted_dead_unless_it_had_no_gossip(string database)
    {
        await using var cluster = new DatabaseCluster(database);
        var silos = await Task.WhenAll(cluster.AddSiloAsync(AddWeb), cluster.AddSiloAsync(AddWeb));
        var table = silos[0].Get<IMembershipTable>();
        await Awaiting.UntilAsync(() => silos[0].Part<DeathReporter>().HasMajorityAsync(silos[0].Membership()));

        // A silo in this process cannot crash. A row whose port is closed, and a node that does crash, look the same from outside.
        var (plain, victim) = (await AddRowAsync(), await AddRowAsync());
        await using var nodes = new LocalCluster { Name = cluster.Id };
        var node = await nodes.JoinAsync(
            silos[0].Get<GossipNode>(),
            options => (options.ServiceId, options.Metadata["orleans.silo"]) = (cluster.Id, victim.ToParsableString()));
        await Awaiting.UntilAsync(() => silos.All(silo => silo.Get<GossipSilos>().NodeOf(victim) is not null && silo.Membership().Members.ContainsKey(victim)));
        await Task.WhenAll(silos.Select(silo => silo.Get<GossipNode>().UntilWatchingAsync(node)));
        await node.FallSilentAsync();
        await nodes.KillAsync(node);

        await Awaiting.UntilAsync(() => silos.All(silo => silo.Membership().GetSiloStatus(victim) == SiloStatus.Dead));
        var rows = (await table.ReadAll()).Members.ToDictionary(static row => row.Item1.SiloAddress, static row => row.Item1.SuspectTimes ?? []);
        Assert.Equal(silos.Select(OrleansHosts.Address).Order(), rows[victim].Select(static vote => vote.Item1).Distinct().Order());
        Assert.Empty(rows[plain]);
        await silos[0].Get<IClusterMembershipService>().TryKill(plain);

        async Task<SiloAddress> AddRowAsync()
        {
            var row = Entries.New(SiloStatus.Active);
            (row.SiloAddress, row.IAmAliveTime) = (SiloAddress.New(cluster.Address, FreePorts.FindConsecutive(1), 1), DateTime.UtcNow);
            Assert.True(await table.InsertRow(row, (await table.ReadAll()).Version.Next()));
            return row.SiloAddress;
        }
    }

    [Theory]
    [InlineData(true, "Cannot join through")]
    [InlineData(false, "Compare EncryptionKeys")]
    public async Task Blocked_gossip_leaves_Orleans_working_and_says_why(bool isFiltered, string cause)
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var first = await cluster.AddSiloAsync(silo => AddWeb(silo.AddGossip(Block)));
        await first.UntilHealthAsync(HealthStatus.Healthy);
        var second = await cluster.AddSiloAsync(silo => AddWeb(silo.AddGossip(Block)));
        var client = await cluster.AddClientAsync(client => client.AddGossip(Block));

        await CallGrainsAsync(first, second);
        Assert.Equal(7, await client.Get<IGrainFactory>().GetGrain<IEchoGrain>(7).EchoAsync(7));
        await second.UntilHealthAsync(HealthStatus.Degraded, $"{first.Address().Endpoint}", cause);
        await client.UntilHealthAsync(HealthStatus.Degraded, $"{first.Address().Endpoint}", cause);
        Assert.Equal([SendOutcome.Handled, SendOutcome.Unreachable], await SendAsync(second));
        Assert.False(await second.Part<DeathReporter>().HasMajorityAsync(second.Membership()));

        void Block(GossipClusteringOptions options) =>
            (isFiltered ? options.AllowedNetworks : options.EncryptionKeys).Add(isFiltered ? "127.255.255.0/24" : GossipKeys.Generate());
    }

    [Fact]
    public async Task Store_says_what_it_needs_and_then_works()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var without = await cluster.AddSiloAsync(AddWeb);
        var unused = await Assert.ThrowsAsync<InvalidOperationException>(() => without.Get<IGossipStore>().GetAsync("key", Token));
        Assert.Contains("Table.InitialNodes", unused.Message, StringComparison.Ordinal);

        var silo = await cluster.AddSiloAsync(static silo => silo.AddGossip(static options => options.Table!.InitialNodes = 1));
        var client = await cluster.AddClientAsync(
            static client => client.AddGossip(static options => (options.Table!.InitialNodes, options.Table.OperationTimeout) = (1, TimeSpan.FromMinutes(2))));
        await client.Get<IGossipStore>().SetAsync("key", "value", cancellationToken: Token);

        Assert.Equal("value", (await client.Get<IGossipStore>().GetAsync("key", Token))!.Read<string>());
        await silo.UntilHealthAsync(HealthStatus.Healthy);
    }

    private static void AddWeb(ISiloBuilder silo) => silo.AddGossip(static options => options.Tags.Add("web")).AddGossipHandler<RefreshHandler>();

    private static async Task<SendOutcome[]> SendAsync(IHost host)
    {
        var result = await host.Get<IGossipMessaging>().SendAsync(Target.Tag("web").IncludingSelf(), new Refresh(1), cancellationToken: Token);
        return [.. result.Targets.Select(static target => target.Outcome).OrderBy(static outcome => outcome != SendOutcome.Handled)];
    }

    /// <summary>Waits until the silos are one cluster, and calls grains from each. No call is repeated.</summary>
    private static async Task CallGrainsAsync(params IHost[] silos)
    {
        await Awaiting.UntilAsync(() => silos.All(silo => silos.All(other => silo.Membership().GetSiloStatus(other.Address()) == SiloStatus.Active)));
        foreach (var key in Enumerable.Range(0, 20))
        {
            Assert.All(
                await Task.WhenAll(silos.Select(silo => silo.Get<IGrainFactory>().GetGrain<IEchoGrain>(key).EchoAsync(key))),
                echo => Assert.Equal(key, echo));
        }
    }

    public sealed record Refresh(int Version);

    private sealed class RefreshHandler : IMessageHandler<Refresh>
    {
        public ValueTask HandleAsync(Refresh message, MessageContext context, CancellationToken cancellationToken) => ValueTask.CompletedTask;
    }
}
