using System.Net;
using Gossip;
using Gossip.Tests.Discovery.Dns;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Messaging;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The mistakes and surroundings of a team's first day, with real hosts.</summary>
[Real]
public sealed class FirstDeploymentTests : IAsyncDisposable
{
    private const int NoSuchName = 3;

    private readonly string _id = LocalCluster.NewName();
    private readonly List<IHost> _hosts = [];
    private readonly Warnings _warnings = new(category: "Gossip");
    private readonly FakeDns _dns;
    private volatile bool _nameResolves;

    public FirstDeploymentTests() => _dns = new FakeDns((query, _) => [Answer(query)]);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Client_waits_until_the_name_of_the_silos_resolves()
    {
        var address = LocalCluster.NewAddress();
        await NewSilo(address, [address]).StartAsync(Token);
        var client = NewClient(address);

        var error = await Assert.ThrowsAsync<SiloUnavailableException>(client.Get<IGatewayListProvider>().InitializeGatewayListProvider);
        Assert.IsType<SeedUnresolvableException>(error.InnerException);
        Assert.True(await client.Get<IClientConnectionRetryFilter>().ShouldRetryConnectionAttempt(error, Token));
        Assert.Contains(_warnings.Lines, static line => line.Contains("silo.example", StringComparison.Ordinal));
        _nameResolves = true;
        await client.StartAsync(Token);

        Assert.Single(await client.Get<IGrainFactory>().GetGrain<IManagementGrain>(0).GetHosts(onlyActive: true, Token));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Own_retry_filter_gets_the_failure_itself_and_its_no_is_final(int attempts)
    {
        var asked = 0;
        var client = NewClient("127.0.0.1:1", client => client.UseConnectionRetryFilter((error, _) =>
        {
            asked++;
            return Task.FromResult(error is not SeedUnresolvableException || asked < attempts);
        }));

        await Assert.ThrowsAsync<SeedUnresolvableException>(() => client.StartAsync(Token));

        Assert.Equal(attempts, asked);
    }

    [Fact]
    public async Task Client_whose_certificate_is_missing_for_a_while_gets_a_failure_that_Orleans_retries()
    {
        var isMounted = true;
        var client = NewClient("127.0.0.1:1", client => client
            .AddGossip(options => options.Tls = new TlsOptions
            {
                AuthoritiesSelector = () => isMounted ? [TestAuthority.Common.Root] : throw new FileNotFoundException("Not mounted."),
            }));
        _ = client.Get<IClusterClient>();
        isMounted = false;

        var error = await Assert.ThrowsAsync<SiloUnavailableException>(client.Get<IGatewayListProvider>().InitializeGatewayListProvider);

        Assert.IsType<GossipOptionsException>(error.InnerException);
        Assert.Contains(_warnings.Lines, static line => line.Contains("Not mounted.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Silo_that_waits_for_its_peers_warns_after_a_while_and_names_them()
    {
        string[] seeds = [LocalCluster.NewAddress(), LocalCluster.NewAddress(), LocalCluster.NewAddress()];
        var first = NewSilo(seeds[0], seeds).StartAsync(Token);

        await Awaiting.UntilAsync(() => _warnings.Lines.Any(IsWait));
        var warning = _warnings.Lines.First(IsWait);
        await Task.WhenAll(first, NewSilo(seeds[1], seeds).StartAsync(Token), NewSilo(seeds[2], seeds).StartAsync(Token));

        Assert.All([seeds[1], seeds[2], "start"], part => Assert.Contains(part, warning, StringComparison.OrdinalIgnoreCase));

        static bool IsWait(string line) => line.Contains("waiting 10 s for the membership table", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Ordinary_startup_logs_no_warning()
    {
        string[] seeds = [LocalCluster.NewAddress(), LocalCluster.NewAddress(), LocalCluster.NewAddress()];
        var silos = Array.ConvertAll(seeds, seed => NewSilo(seed, seeds));
        _nameResolves = true;
        Array.ForEach(silos, static silo => silo.Get<Silo>()); // takes seconds on a busy machine, during which the first silo would wait

        var first = silos[0].StartAsync(Token);
        await Awaiting.UntilAsync(() => silos[0].Get<GossipNode>().State == GossipNodeState.Running);
        await Task.WhenAll(first, silos[1].StartAsync(Token), silos[2].StartAsync(Token));
        await NewClient(seeds[0]).StartAsync(Token);

        Assert.Equal("", string.Join('\n', _warnings.Lines));
    }

    [Fact]
    public async Task Provider_that_replaces_ours_prevents_the_start_of_silos_and_clients()
    {
        var address = LocalCluster.NewAddress();
        var gateway = FreePorts.FindConsecutive(1);

        var ofSilo = await Assert.ThrowsAsync<OrleansConfigurationException>(
            () => NewSilo(address, [], silo => silo.UseLocalhostClustering(FreePorts.FindConsecutive(1), gateway)).StartAsync(Token));
        var ofClient = await Assert.ThrowsAsync<OrleansConfigurationException>(
            () => NewClient(address, client => client.UseLocalhostClustering(gateway)).StartAsync(Token));

        Assert.All([ofSilo.Message, ofClient.Message], static text => Assert.True(IsAboutReplacement(text), text));
    }

    [Fact]
    public async Task Decorator_of_our_table_is_no_replacement()
    {
        var starting = NewSilo(LocalCluster.NewAddress(), [], static silo =>
        {
            var ours = silo.Services.Last(static service => service.ServiceType == typeof(IMembershipTable));
            silo.Services.AddSingleton(provider => (IMembershipTable)ours.ImplementationFactory!(provider));
        }).StartAsync(Token);

        Assert.Null(await Record.ExceptionAsync(() => starting));
    }

    [Fact]
    public async Task Table_of_an_in_process_test_cluster_is_no_replacement()
    {
        var builder = new TestingHost.InProcessTestClusterBuilder(initialSilosCount: 1);
        builder.Options.ConfigureFileLogging = false;
        builder.ConfigureSilo((_, silo) =>
            silo.UseGossipClustering(static options => options.BindAddress = LocalCluster.AnyPort).Services.AddSingleton<ILoggerProvider>(_warnings));
        await using var cluster = builder.Build();

        Assert.Null(await Record.ExceptionAsync(() => cluster.DeployAsync(Token)));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in Enumerable.Reverse(_hosts))
        {
            await using var disposal = (IAsyncDisposable)host;
            if (host.Get<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested)
            {
                await host.StopAsync(Token);
            }
        }

        await _dns.DisposeAsync();
        _warnings.Dispose();
    }

    private static bool IsAboutReplacement(string line) => line.Contains("registered after UseGossipClustering()", StringComparison.Ordinal);

    private byte[] Answer(byte[] query) => _nameResolves
        ? DnsBytes.Reply(query, answers: DnsBytes.Asked(query).Type == DnsBytes.A ? [DnsBytes.Address("silo.example", "127.0.0.1")] : [])
        : DnsBytes.Reply(query, code: NoSuchName);

    private IHost NewSilo(string address, string[] seeds, Action<ISiloBuilder>? configure = null) => NewHost(builder => builder.UseOrleans(silo =>
    {
        silo.UseSmallCache().UseGossipClustering(options =>
        {
            options.BindAddress = address;
            options.SilenceTimeout = Awaiting.Silence;
            Array.ForEach(seeds, options.Seeds.Add);
        });
        configure?.Invoke(silo);
    }));

    private IHost NewClient(string silo, Action<IClientBuilder>? configure = null) => NewHost(builder => builder.UseOrleansClient(client =>
    {
        client.UseGossipClustering(options =>
        {
            options.Seeds.Add($"silo.example:{IPEndPoint.Parse(silo).Port}");
            options.DnsServers.Add($"{_dns.Endpoint}");
        });
        configure?.Invoke(client);
    }));

    private IHost NewHost(Action<HostApplicationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddFilter("Orleans", LogLevel.Warning).AddProvider(new TestLog()).AddProvider(_warnings);
        configure(builder);
        builder.Services.Configure<ClusterOptions>(options => options.ClusterId = _id);
        _hosts.Add(builder.Build());
        return _hosts[^1];
    }
}
