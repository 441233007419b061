using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Quickstart;

/// <summary>The host of each silo.</summary>
internal static class ShopSilo
{
    public static async Task<IHost> StartAsync(string[] settings)
    {
        var builder = Host.CreateApplicationBuilder(settings);

        // These two calls are all that your own silo needs.
        builder.UseOrleans(static silo => silo
            .UseGossipClustering()
            .AddGossipHandler<PriceHandler>());

        // Orleans would report the kill at length.
        builder.Logging.SetMinimumLevel(LogLevel.Error).AddFilter("Orleans", LogLevel.None).AddFilter("Orleans.Clustering.Gossip", LogLevel.Error);
        var host = builder.Build();
        await host.StartAsync();

        // Metadata can change at any time. Each silo shares its process id once it knows the tags of all three.
        var members = host.Services.GetRequiredService<IGossipMembers>();
        await members.WaitForViewAsync(static view => view.Present.Count(static silo => !silo.Tags.IsEmpty) == 3).WaitAsync(TimeSpan.FromMinutes(1));
        await members.SetMetadataAsync("process", Environment.ProcessId);
        return host;
    }
}
