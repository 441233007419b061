using System.Net;
using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Silos and clients in this process, with real sockets, whose membership table is in a <see cref="Tests.Database"/>.</summary>
internal sealed class DatabaseCluster(string kind) : IAsyncDisposable
{
    private static readonly Type GrainDirectory = Type.GetType("Orleans.Runtime.GrainDirectory.ILocalGrainDirectory, Orleans.Runtime", throwOnError: true)!;

    private readonly List<IHost> _hosts = [];

    public Database Database { get; } = new(kind);

    public string Id { get; } = $"{Guid.NewGuid():N}";

    /// <summary>A loopback address of its own, because another test may have claimed the gossip ports that follow from the silo ports.</summary>
    public IPAddress Address { get; } = new([127, (byte)Random.Shared.Next(1, 255), (byte)Random.Shared.Next(256), 1]);

    public Warnings Warnings { get; } = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private Task Ready => field ??= Database.StartAsync();

    public Task<IHost> AddSiloAsync(Action<ISiloBuilder>? configure = null) => AddAsync(builder => UseSilo(builder, configure));

    public void UseSilo(HostApplicationBuilder builder, Action<ISiloBuilder>? configure = null) => builder.UseOrleans(silo =>
    {
        Database.AddTo(silo).UseSmallCache().ConfigureEndpoints(Address, FreePorts.FindConsecutive(1), FreePorts.FindConsecutive(1));

        // Orleans' own probes declare no silo dead: neither on a busy machine, nor in place of gossip.
        silo.Configure<ClusterMembershipOptions>(
            static options => (options.NumMissedProbesLimit, options.TableRefreshTimeout) = (1000, TimeSpan.FromSeconds(2)));
        configure?.Invoke(silo);
    });

    public Task<IHost> AddClientAsync(Action<IClientBuilder> configure) => AddAsync(builder => builder.UseOrleansClient(client =>
        configure(Database.AddTo(client).Configure<GatewayOptions>(static options => options.GatewayListRefreshPeriod = TimeSpan.FromSeconds(2)))));

    public async Task StopAsync(IHost host)
    {
        _hosts.Remove(host);
        await using var disposal = (IAsyncDisposable)host;
        if (host.Get<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested)
        {
            await host.StopAsync(Token);
        }
        else if (host.Services.GetService(GrainDirectory) is { } directory)
        {
            // With any provider, Orleans refuses to stop a silo that has not started. Its directory would then spin on the disposed membership.
            _ = GrainDirectory.GetMethod("StopAsync")!.Invoke(directory, null);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await using var database = Database;
        while (_hosts is [.., var host])
        {
            await StopAsync(host);
        }
    }

    public async Task<IHost> AddAsync(Action<HostApplicationBuilder> configure)
    {
        await Ready;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(new TestLog()).AddProvider(Warnings);
        configure(builder);
        builder.Services.Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = (Id, Id));
        builder.Services.Configure<GossipOptions>(static options => (options.Profile, options.SilenceTimeout) = (GossipProfile.Local, Awaiting.Silence));
        var host = builder.Build();
        lock (_hosts)
        {
            _hosts.Add(host);
        }

        await host.StartAsync(Token);
        return host;
    }
}

internal static class OrleansHosts
{
    public static T Get<T>(this IHost host)
        where T : notnull => host.Services.GetRequiredService<T>();

    public static T Part<T>(this IHost silo) => silo.Services.GetServices<ILifecycleParticipant<ISiloLifecycle>>().OfType<T>().Single();

    /// <summary>
    /// Orleans reserves 9 MB for the addresses of grains. Each start of a silo forces full collections, which scan that of every silo in the process.
    /// </summary>
    public static ISiloBuilder UseSmallCache(this ISiloBuilder silo) => silo.Configure<GrainDirectoryOptions>(static options => options.CacheSize = 10_000);

    public static SiloAddress Address(this IHost silo) => silo.Get<ILocalSiloDetails>().SiloAddress;

    public static ClusterMembershipSnapshot Membership(this IHost silo) => silo.Get<IClusterMembershipService>().CurrentSnapshot;

    /// <summary>Waits until all checks together have a status, and that of the node says each of the texts.</summary>
    public static Task UntilHealthAsync(this IHost host, HealthStatus status, params string[] texts) => Awaiting.UntilAsync(async () =>
        await host.Get<HealthCheckService>().CheckHealthAsync(TestContext.Current.CancellationToken) is var report && report.Status == status
        && texts.All(report.Entries["gossip"].Description!.Contains));
}
