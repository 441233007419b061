using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.SiloProgram.Local;

/// <summary>A project on a developer's machine, with the default ports. It answers each line of its input with its health.</summary>
internal static class LocalProgram
{
    public static async Task RunAsync(string role, string[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { Args = settings });
        builder.Logging.SetMinimumLevel(LogLevel.Warning).AddConsole(static options => options.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.AddGossip();
        if (role == "silo")
        {
            builder.UseOrleans(static silo => silo.UseLocalhostClustering());
        }
        else if (role == "client")
        {
            builder.UseOrleansClient(static client => client.UseLocalhostClustering());
        }

        using var host = builder.Build();
        await host.StartAsync();
        while (await Console.In.ReadLineAsync() is not null)
        {
            var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
            await Console.Out.WriteLineAsync($"{report.Status}: {report.Entries["gossip"].Description}");
        }

        await host.StopAsync();
    }
}
