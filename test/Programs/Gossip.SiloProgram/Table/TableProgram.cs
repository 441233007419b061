using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace Gossip.SiloProgram.Table;

/// <summary>Runs a silo with the options as they are shipped, until its input ends.</summary>
internal static class TableProgram
{
    public static async Task RunAsync(string settings)
    {
        using var host = Build(JsonSerializer.Deserialize<SiloSettings>(settings)!);
        await host.StartAsync();
        var desk = ActivatorUtilities.CreateInstance<TableCommands>(host.Services);

        // Even an asynchronous read of the console blocks a thread, which must not be one of the pool.
        await Task.Factory.StartNew(desk.Serve, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await host.StopAsync();
    }

    private static IHost Build(SiloSettings settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddConsole(static options => options.LogToStandardErrorThreshold = LogLevel.Trace).SetMinimumLevel(LogLevel.Warning);
        Environment.SetEnvironmentVariable("GOSSIP_TEST_PAUSE_LIMIT", settings.PauseLimit?.ToString());
        builder.UseOrleans(silo => silo
            .Configure<ClusterOptions>(options => options.ClusterId = options.ServiceId = settings.ClusterId)
            .Configure<SiloOptions>(options => options.SiloName = settings.Name)
            .Configure<ClusterMembershipOptions>(options => options.NumMissedProbesLimit = settings.MissedProbes ?? options.NumMissedProbesLimit)
            .ConfigureEndpoints(IPAddress.Loopback, settings.SiloPort, settings.GatewayPort)
            .UseGossipClustering(options =>
            {
                options.BindAddress = settings.Address;
                options.Table!.DataDirectory = settings.DataDirectory;
                Array.ForEach(settings.Seeds, options.Seeds.Add);
            }));
        builder.Services.KeepGrainsBeside(typeof(TableProgram));

        // Added after Orleans, so that it starts when the silo is running.
        builder.Services.AddSingleton<DeathWatch>().AddHostedService(static services => services.GetRequiredService<DeathWatch>());
        return builder.Build();
    }
}
