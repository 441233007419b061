using System.Diagnostics.Metrics;
using Gossip;
using Gossip.Tests.Discovery.Dns;
using Gossip.Tests.Transport;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests the list of gateways that a client gets.</summary>
[Real]
public sealed class GossipGatewayListProviderTests
{
    private const int NoSuchName = 3;

    [Fact]
    public async Task Client_behind_published_ports_is_not_told_to_recover()
    {
        var (published, inner, name) = (FreePorts.FindConsecutive(1), FreePorts.FindConsecutive(1), $"{Guid.NewGuid():N}");
        await using var silo = ProviderHandle.Silo(
            name, options => (options.BindAddress, options.AdvertiseAddress) = ($"127.0.0.1:{published}", $"127.0.0.1:{inner}"));
        await silo.Table.InitializeMembershipTable(true);
        await using var client = ProviderHandle.Client(name, options => options.Seeds.Add($"127.0.0.1:{published}"));
        await client.Gateways.InitializeGatewayListProvider();
        client.ExpectTimeouts();

        await Awaiting.UntilAsync(async () =>
        {
            var error = await Assert.ThrowsAsync<TableUnavailableException>(() => client.Node.Table.ReadAllAsync(TestContext.Current.CancellationToken));
            Assert.DoesNotContain("recover", error.Message, StringComparison.Ordinal);
            return error.Message.Contains("cannot reach any member", StringComparison.Ordinal)
                && error.Message.Contains("AdvertiseAddress", StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Client_does_not_vote_and_sees_gateways_come_and_go()
    {
        await using var cluster = await Providers.StartAsync(1);
        await using var client = cluster.NewClient(static options => options.Seeds.Insert(0, "127.0.0.1:1"));
        await client.Gateways.InitializeGatewayListProvider();
        Assert.Empty(await client.Gateways.GetGateways());
        Assert.False((await client.Node.GetTableStatusAsync(TestContext.Current.CancellationToken)).IsVoter);

        var entry = Entries.New(SiloStatus.Active);
        Assert.True(await cluster.Table(0).InsertRow(entry, (await cluster.Table(0).ReadAll()).Version.Next()));
        Assert.Single(await client.Gateways.GetGateways());

        var read = await cluster.Table(0).ReadAll();
        entry.Status = SiloStatus.Dead;
        Assert.True(await cluster.Table(0).UpdateRow(entry, read.Members[0].Item2, read.Version.Next()));
        Assert.Empty(await client.Gateways.GetGateways());
    }

    [Fact]
    public async Task Idle_client_reads_the_table_only_when_its_version_changes()
    {
        const int Refreshes = 20;
        var token = TestContext.Current.CancellationToken;
        await using var cluster = await Providers.StartAsync(1);
        await using var client = cluster.NewClient();
        var entry = Entries.New(SiloStatus.Active);
        Assert.True(await cluster.Table(0).InsertRow(entry, (await cluster.Table(0).ReadAll()).Version.Next()));
        await Awaiting.UntilAsync(async () => (await client.Gateways.GetGateways()).Count == 1);
        Assert.Equal(Refreshes, await CountReadsAsync(client, Refreshes)); // the control: gossip does not know the silo

        await cluster.Handle(0).Node.UpdateAsync(update => update.Set("orleans.silo", SiloRow.KeyOf(entry.SiloAddress)), token);
        await Awaiting.UntilAsync(() => client.Node.View.Members.Select(SiloAddressMetadata.SiloOf).Contains(entry.SiloAddress));
        Assert.Equal(0, await CountReadsAsync(client, Refreshes));

        var read = await cluster.Table(0).ReadAll();
        entry.Status = SiloStatus.Dead;
        Assert.True(await cluster.Table(0).UpdateRow(entry, read.Members[0].Item2, read.Version.Next()));
        await Awaiting.UntilAsync(async () => (await client.Node.GetTableStatusAsync(token)).KnownVersion > read.Version.Version);
        Assert.Empty(await client.Gateways.GetGateways());
    }

    [Fact]
    public async Task Last_gateways_are_kept_while_the_table_is_unavailable()
    {
        await using var cluster = await Providers.StartAsync(1);
        await using var client = cluster.NewClient(static options => options.Table!.OperationTimeout = TimeSpan.FromMilliseconds(200));
        await cluster.Table(0).InsertRow(Entries.New(SiloStatus.Active), (await cluster.Table(0).ReadAll()).Version.Next());
        await Awaiting.UntilAsync(async () => (await client.Gateways.GetGateways()).Count > 0); // it joins meanwhile
        var known = await client.Gateways.GetGateways();

        await cluster.Handle(0).Node.StopAsync(new CancellationToken(canceled: true));

        Assert.Equal(Assert.Single(known), Assert.Single(await client.Gateways.GetGateways()));
    }

    [Fact]
    public async Task Unresolvable_seed_is_looked_up_again_at_each_attempt()
    {
        byte[][] known = [];
        await using var dns = new FakeDns(
            (query, _) => [DnsBytes.Reply(query, code: known.Length == 0 ? NoSuchName : 0, answers: DnsBytes.Asked(query).Type == DnsBytes.A ? known : [])]);
        await using var cluster = await Providers.StartAsync(1);
        await cluster.Table(0).InsertRow(Entries.New(SiloStatus.Active), (await cluster.Table(0).ReadAll()).Version.Next());
        await using var client = cluster.NewClient(options =>
        {
            options.Seeds.Clear();
            options.Seeds.Add($"silo.example:{cluster.Handle(0).Node.View.Local.Address.Port}");
            options.DnsServers.Add($"{dns.Endpoint}");
        });
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var error = await Assert.ThrowsAsync<SeedUnresolvableException>(client.Gateways.InitializeGatewayListProvider);
            Assert.Contains("silo.example", error.Message, StringComparison.Ordinal);
        }

        known = [DnsBytes.Address("silo.example", "127.0.0.1")];
        await client.Gateways.InitializeGatewayListProvider();
        Assert.Single(await client.Gateways.GetGateways());
    }

    [Fact]
    public async Task Failed_start_of_the_node_is_repeated_at_the_next_attempt()
    {
        var isMounted = true;
        await using var client = ProviderHandle.Client("late", options =>
        {
            options.Seeds.Add("127.0.0.1:1");
            options.Table!.OperationTimeout = TimeSpan.FromMilliseconds(100);
            options.Tls = new TlsOptions
            {
                AuthoritiesSelector = () => isMounted ? [TestAuthority.Common.Root] : throw new FileNotFoundException("The secret is not mounted yet."),
            };
        });
        _ = client.Node; // its options are valid
        isMounted = false;
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var error = await Assert.ThrowsAsync<GossipOptionsException>(client.Gateways.InitializeGatewayListProvider);
            Assert.Contains("not mounted yet", error.Message, StringComparison.Ordinal);
        }

        isMounted = true;
        await client.Gateways.InitializeGatewayListProvider();
        Assert.Empty(await client.Gateways.GetGateways());
    }

    [Fact]
    public async Task Client_finds_the_new_silo_when_the_only_one_was_replaced()
    {
        var port = FreePorts.Find(1)[0];
        var cluster = $"replaced-{Guid.NewGuid()}";
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        patience.CancelAfter(TimeSpan.FromMinutes(1));
        await using var client = ProviderHandle.Client(cluster, options =>
        {
            Configure(options);
            options.BindAddress = "127.0.0.1:0";
            options.Seeds.Add($"127.0.0.1:{port}");
            options.Table!.OperationTimeout = TimeSpan.FromMilliseconds(300);
        });
        foreach (var entry in new[] { Entries.New(SiloStatus.Active), Entries.New(SiloStatus.Active) })
        {
            await using var silo = ProviderHandle.Silo(cluster, Configure); // without a data directory, so each makes a table
            await silo.Table.InitializeMembershipTable(true);
            Assert.True(await silo.Table.InsertRow(entry, (await silo.Table.ReadAll()).Version.Next()));
            while (!(await client.Gateways.GetGateways()).Any(gateway => gateway.Segments[^1] == $"{entry.SiloAddress.Generation}"))
            {
                await Task.Delay(TimeSpan.FromMilliseconds(20), patience.Token);
            }
        }

        void Configure(GossipClusteringOptions options)
        {
            options.BindAddress = $"127.0.0.1:{port}";
            options.Profile = GossipProfile.Local;
            options.Table!.Founding = TableFounding.Single;
        }
    }

    [Fact]
    public async Task Client_started_before_any_silo_has_no_gateways()
    {
        await using var client = ProviderHandle.Client("early", static options =>
        {
            options.BindAddress = "127.0.0.1:0";
            options.Seeds.Add("127.0.0.1:1");
            options.Table!.OperationTimeout = TimeSpan.FromMilliseconds(100);
        });
        await client.Gateways.InitializeGatewayListProvider();
        Assert.Empty(await client.Gateways.GetGateways());
        Assert.Equal(TimeSpan.FromSeconds(2), client.Gateways.MaxStaleness);
    }

    private static async Task<int> CountReadsAsync(ProviderHandle client, int refreshes)
    {
        var reads = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Name == "gossip.table.operation.duration")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, _, tags, _) =>
        {
            if (tags[0].Equals(client.Node.Context.Meter.NodeTag))
            {
                reads++;
            }
        });
        listener.Start();
        for (var i = 0; i < refreshes; i++)
        {
            Assert.Single(await client.Gateways.GetGateways());
        }

        return reads;
    }
}
