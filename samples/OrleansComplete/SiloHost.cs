using System.Net;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace OrleansComplete;

/// <summary>The settings of one silo.</summary>
internal sealed record SiloSettings(string Name, string ClusterId, int SiloPort, int GatewayPort, string Address, string[] Seeds, string DataDirectory);

/// <summary>Runs the program as a silo. The silo exits when its standard input closes, so it never outlives its parent process.</summary>
internal static class SiloHost
{
    public const string Begin = "begin";
    public const string News = "news";
    public const string Leader = "leader";

    /// <summary>
    /// The length of a lease on a stream queue. After this time, another silo takes over the queues of a dead silo. Orleans' default is a minute.
    /// </summary>
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);

    public static async Task<int> RunAsync(SiloSettings settings)
    {
        using var input = new CommandInput();
        using var host = Build(settings);
        using var ending = input.Ended.Register(host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication);
        await host.StartAsync(input.Ended);
        await input.ServeAsync((verb, _) => AnswerAsync(host.Services, verb));
        await host.StopAsync();
        return 0;
    }

    private static IHost Build(SiloSettings settings)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders().SetMinimumLevel(LogLevel.Error)
            .AddConsole(static options => options.LogToStandardErrorThreshold = LogLevel.Trace) // standard output carries the answers
            .AddFilter("Orleans", LogLevel.None).AddFilter("Orleans.Clustering.Gossip", LogLevel.Error); // Orleans reports each silo that the tour kills
        builder.UseOrleans(silo => silo
            .Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = (settings.ClusterId, "orleans-complete-sample"))
            .ConfigureEndpoints(IPAddress.Loopback, settings.SiloPort, settings.GatewayPort)
            .UseGossipClustering(options =>
            {
                options.BindAddress = settings.Address;
                options.Profile = GossipProfile.Local;
                options.Table!.DataDirectory = settings.DataDirectory;
                foreach (var seed in settings.Seeds)
                {
                    options.Seeds.Add(seed);
                }
            })
            .UseGossipReminders()
            .AddGossipGrainStorage("PubSubStore")
            .UseGossipLeases()
            .AddMemoryStreams(NewsGrain.Provider, static streams => streams.UseLeaseBasedQueueBalancer(static options => options.Configure(static balancer =>
                (balancer.LeaseLength, balancer.LeaseRenewPeriod, balancer.LeaseAcquisitionPeriod) = (Lease, Lease / 5, Lease / 5))))
            .Configure<ReminderOptions>(static options => options.MinimumReminderPeriod = NewsGrain.Period)); // Orleans advises a minute or more

        // Runs on one silo at a time.
        builder.Services.AddGossipLeaderService<LeaderService>(Leader);
        return builder.Build();
    }

    private static async Task<object?> AnswerAsync(IServiceProvider services, string verb)
    {
        var grains = services.GetRequiredService<IGrainFactory>();
        try
        {
            switch (verb)
            {
                case Begin:
                    await grains.GetGrain<IReaderGrain>(Guid.Empty).SubscribeAsync();
                    await grains.GetGrain<INewsGrain>(Guid.Empty).StartAsync();
                    return true;
                case News:
                    return await Progress.LoadAsync(services.GetRequiredService<GossipStore>());
                default:
                    return (await services.GetRequiredService<GossipNode>().Locks.FindAsync(Leader))?.Address ?? "";
            }
        }
        catch (Exception e) when (e is OrleansException or TimeoutException or GossipException)
        {
            return null; // the call failed because a silo was killed; the parent process retries
        }
    }
}

/// <summary>Work that must run on exactly one silo.</summary>
internal sealed class LeaderService : BackgroundService
{
    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.Delay(Timeout.Infinite, stoppingToken);
}
