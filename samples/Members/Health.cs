using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Samples;

namespace Members;

/// <summary>
/// Health checks: readiness for a load balancer, and liveness for a supervisor that restarts processes. In ASP.NET Core, MapHealthChecks can
/// expose the same checks, selected by their tags "ready" and "live".
/// </summary>
internal static class Health
{
    private const string Ready = "ready";
    private const string Live = "live";

    public static async Task RunAsync()
    {
        string[] seeds = [.. FreePorts.Find(3).Select(port => $"127.0.0.1:{port}")];
        using var first = Build(seeds[0], seeds, new TableOptions());
        await PrintHealthAsync("Not started", first);

        // The cluster's table needs a majority of its three seeds, and only one is running. The node works, but calls to the table would fail.
        await first.StartAsync();
        await PrintHealthAsync("One of three", first);

        using var second = Build(seeds[1], seeds, new TableOptions());
        using var third = Build(seeds[2], seeds, new TableOptions());
        await Task.WhenAll(second.StartAsync(), third.StartAsync());
        await WaitUntilHealthyAsync(first);
        await PrintHealthAsync("All three", first);

        // A node whose only seed does not answer is a cluster of its own.
        using var alone = Build("127.0.0.1:0", [$"127.0.0.1:{FreePorts.Find(1)[0]}"], null);
        await alone.StartAsync();
        await PrintHealthAsync("Alone", alone);

        await Task.WhenAll(alone.StopAsync(), second.StopAsync(), third.StopAsync());
        await first.StopAsync();
        await PrintHealthAsync("Stopped", first);
    }

    /// <summary>Liveness stays Healthy in each step, because a restart fixes none of these states.</summary>
    private static async Task PrintHealthAsync(string step, IHost host)
    {
        var checks = host.Services.GetRequiredService<HealthCheckService>();
        var ready = await checks.CheckHealthAsync(static check => check.Tags.Contains(Ready));
        var live = await checks.CheckHealthAsync(static check => check.Tags.Contains(Live));
        Console.WriteLine($"{step}: live is {live.Status}, ready is {ready.Status}. {ready.Entries.Values.Single().Description}");
    }

    /// <summary>Waits as a deployment does before it continues: until three probes in a row have succeeded.</summary>
    private static async Task WaitUntilHealthyAsync(IHost host)
    {
        var checks = host.Services.GetRequiredService<HealthCheckService>();
        var successes = 0;
        while (successes < 3)
        {
            await Task.Delay(500);
            var report = await checks.CheckHealthAsync();
            successes = report.Status == HealthStatus.Healthy ? successes + 1 : 0;
        }
    }

    private static IHost Build(string address, string[] seeds, TableOptions? table)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null); // appsettings.json belongs to another part
        builder.Logging.AddConsole();
        builder.Logging.SetMinimumLevel(LogLevel.Error).AddFilter("Microsoft.Extensions.Diagnostics.HealthChecks", LogLevel.None); // checks fail on purpose
        builder.AddGossip(options =>
        {
            options.ClusterName = "health";
            options.BindAddress = address;
            options.Profile = GossipProfile.Local;
            options.Table = table;
            foreach (var seed in seeds)
            {
                options.Seeds.Add(seed);
            }
        });
        return builder.Build();
    }
}
