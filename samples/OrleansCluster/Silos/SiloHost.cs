using System.Net;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace OrleansCluster.Silos;

/// <summary>Runs the program as a silo. The silo exits when its standard input closes, so it never outlives its parent process.</summary>
internal static class SiloHost
{
    public static async Task<int> RunAsync(SiloSettings settings)
    {
        using var input = new CommandInput();
        using var host = Build(settings);
        using var ending = input.Ended.Register(host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication);
        var commands = ActivatorUtilities.CreateInstance<SiloCommands>(host.Services);
        await host.StartAsync(input.Ended);
        await input.ServeAsync(commands.RunAsync);
        await host.StopAsync();
        return 0;
    }

    private static IHost Build(SiloSettings settings)
    {
        var builder = Host.CreateApplicationBuilder();
        SetUpLogs(builder.Logging, settings.Logs);
        builder.UseOrleans(silo => silo
            .Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = (settings.ClusterId, Cluster.ServiceId))
            .Configure<SiloOptions>(options => options.SiloName = settings.Name)
            .ConfigureEndpoints(IPAddress.Loopback, settings.SiloPort, settings.GatewayPort)

            // A silo needs only this call to form a cluster without a database.
            .UseGossipClustering(options =>
            {
                options.BindAddress = settings.Address;
                options.Profile = GossipProfile.Local;
                options.Table!.DataDirectory = settings.DataDirectory;

                options.MessageTypes.Register<Refresh>(Refresh.Number);
                foreach (var seed in settings.Seeds)
                {
                    options.Seeds.Add(seed);
                }

                foreach (var tag in settings.Tags)
                {
                    options.Tags.Add(tag);
                }
            }));

        // Added after Orleans, so that it starts when the silo is running.
        builder.Services.AddSingleton<DeathRecord>().AddHostedService(static services => services.GetRequiredService<DeathRecord>());
        return builder.Build();
    }

    /// <summary>Sends logs to standard error, because standard output carries the answers to the parent process.</summary>
    internal static void SetUpLogs(ILoggingBuilder logging, bool isWanted)
    {
        logging.ClearProviders().AddConsole(static options => options.LogToStandardErrorThreshold = LogLevel.Trace);
        if (!isWanted)
        {
            // Orleans reports each silo that the tour kills.
            logging.SetMinimumLevel(LogLevel.Error).AddFilter("Orleans", LogLevel.None).AddFilter("Orleans.Clustering.Gossip", LogLevel.Error);
        }
    }
}
