using System.Collections.Concurrent;
using System.Globalization;
using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.TestingHost;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>
/// Silos in this process, with their client, that find each other by gossip on ports of their own.
/// The first three are the seeds, and any number of silos may start at once.
/// </summary>
internal sealed class SiloCluster : IAsyncDisposable
{
    private const int Seeds = 3;
    private const string Property = "gossip-test";
    private static readonly ConcurrentDictionary<string, SiloCluster> Clusters = new(StringComparer.Ordinal);
    private readonly string _id = $"{Guid.NewGuid()}";
    private readonly Dictionary<int, int> _ports = [];
    private readonly Action<ISiloBuilder>? _configureSilo;
    private readonly Action<GossipClusteringOptions>? _configure;
    private readonly Action<IClientBuilder>? _configureClient;
    private readonly int[] _seeds = FreePorts.Find(Seeds);
    private readonly KeptPorts _siloPorts = new();

    private SiloCluster(short silos, Action<ISiloBuilder>? configureSilo, Action<GossipClusteringOptions>? configure, Action<IClientBuilder>? configureClient)
    {
        (_configureSilo, _configure, _configureClient) = (configureSilo, configure, configureClient);
        var builder = new TestClusterBuilder(silos) { PortAllocator = _siloPorts };
        builder.Options.UseTestClusterMembership = false;
        builder.Options.ConfigureFileLogging = false;
        builder.Properties[Property] = _id;
        Clusters[_id] = this;
        builder.AddSiloBuilderConfigurator<Configurator>();
        builder.AddClientBuilderConfigurator<Configurator>();
        Test = builder.Build();
    }

    public TestCluster Test { get; }

    public IClusterClient Client => (IClusterClient)Test.Client;

    public static async Task<SiloCluster> StartAsync(
        short silos,
        Action<ISiloBuilder>? configureSilo = null,
        Action<GossipClusteringOptions>? configure = null,
        Action<IClientBuilder>? configureClient = null)
    {
        var cluster = new SiloCluster(silos, configureSilo, configure, configureClient);
        try
        {
            await cluster.Test.DeployAsync(TestContext.Current.CancellationToken);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts one silo, which does not wait for the other seeds.</summary>
    public static Task<SiloCluster> StartAloneAsync(Action<ISiloBuilder> configureSilo, Action<IClientBuilder>? configureClient = null) =>
        StartAsync(1, configureSilo, static options => options.Table!.Founding = TableFounding.Single, configureClient);

    public T Service<T>(SiloHandle silo)
        where T : notnull => Test.GetSiloServiceProvider(silo.SiloAddress).GetRequiredService<T>();

    /// <summary>What a silo believes of all silos.</summary>
    public IReadOnlyDictionary<SiloAddress, SiloStatus> View(SiloHandle silo) =>
        Service<IClusterMembershipService>(silo).CurrentSnapshot.Members.ToDictionary(static member => member.Key, static member => member.Value.Status);

    /// <summary>Waits until all running silos see this number of active silos. The test's own timeout is the limit.</summary>
    public Task AwaitActiveAsync(int count) =>
        Awaiting.UntilAsync(() => Test.Silos.All(silo => View(silo).Values.Count(static status => status == SiloStatus.Active) == count));

    public async Task CallAsync(int first, int count)
    {
        for (var key = first; key < first + count; key++)
        {
            Assert.Equal(key, await Client.GetGrain<IEchoGrain>(key).EchoAsync(key));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Test.DisposeAsync();
        Clusters.TryRemove(_id, out _);
    }

    /// <summary>A silo that starts again at its address has its old port.</summary>
    private int PortOf(int siloPort)
    {
        lock (_ports)
        {
            if (!_ports.TryGetValue(siloPort, out var port))
            {
                _ports[siloPort] = port = _ports.Count < Seeds ? _seeds[_ports.Count] : FreePorts.Find(1)[0];
            }

            return port;
        }
    }

    private void Configure(GossipClusteringOptions options)
    {
        (options.Profile, options.SilenceTimeout) = (GossipProfile.Local, Awaiting.Silence);
        foreach (var seed in _seeds)
        {
            options.Seeds.Add($"127.0.0.1:{seed}");
        }
    }

    /// <summary>
    /// Takes the ports of silos and gateways from <see cref="FreePorts"/>, like all other ports of tests. Orleans' test silos talk in memory and never bind
    /// theirs. With Orleans' own allocator another test could find such a port free, and a silo that starts later would refuse it.
    /// </summary>
    private sealed class KeptPorts : ITestClusterPortAllocator
    {
        public ConcurrentBag<(int Silo, int Gateway)> Pairs { get; } = [];

        public (int, int) AllocateConsecutivePortPairs(int numPorts)
        {
            var (silo, gateway) = (FreePorts.FindConsecutive(numPorts), FreePorts.FindConsecutive(numPorts));
            for (var i = 0; i < numPorts; i++)
            {
                Pairs.Add((silo + i, gateway + i));
            }

            return (silo, gateway);
        }

        public void Dispose()
        {
        }
    }

    private sealed class Configurator : ISiloConfigurator, IClientBuilderConfigurator
    {
        public void Configure(ISiloBuilder siloBuilder)
        {
            var cluster = Clusters[siloBuilder.Configuration[Property]!];
            siloBuilder.UseSmallCache().UseGossipClustering(options => options.Configure<IOptions<EndpointOptions>>((target, endpoints) =>
            {
                Assert.Contains((endpoints.Value.SiloPort, endpoints.Value.GatewayPort), cluster._siloPorts.Pairs);
                cluster.Configure(target);
                target.BindAddress = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{cluster.PortOf(endpoints.Value.SiloPort)}");
                cluster._configure?.Invoke(target);
            }));
            siloBuilder.Services.AddSingleton<ILoggerProvider>(new TestLog());
            cluster._configureSilo?.Invoke(siloBuilder);
        }

        public void Configure(IConfiguration configuration, IClientBuilder clientBuilder)
        {
            var cluster = Clusters[configuration[Property]!];
            clientBuilder.UseGossipClustering(options =>
            {
                cluster.Configure(options);
                options.BindAddress = "127.0.0.1:0";
            });
            cluster._configureClient?.Invoke(clientBuilder);
        }
    }
}

public interface IEchoGrain : IGrainWithIntegerKey
{
    Task<long> EchoAsync(long value);

    Task<string> WhereAsync();
}

public sealed class EchoGrain(ILocalSiloDetails silo) : Grain, IEchoGrain
{
    public Task<long> EchoAsync(long value) => Task.FromResult(value);

    public Task<string> WhereAsync() => Task.FromResult(silo.SiloAddress.ToParsableString());
}
