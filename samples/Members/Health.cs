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

    public static async Task RunAsync(Checklist checklist)
    {
        string[] seeds = [.. FreePorts.Find(3).Select(port => $"127.0.0.1:{port}")];
        List<HealthReport> lives = [];

        using var first = Build(seeds[0], seeds, new TableOptions());
        await CheckAsync("not started", first, HealthStatus.Unhealthy);

        // The cluster's table needs a majority of its three seeds, and only one is running. The node works, but calls to the table would fail.
        await first.StartAsync();
        await CheckAsync("one of three", first, HealthStatus.Unhealthy);
        using var second = Build(seeds[1], seeds, new TableOptions());
        using var third = Build(seeds[2], seeds, new TableOptions());
        await Task.WhenAll(second.StartAsync(), third.StartAsync());
        await CheckAsync("all three", first, HealthStatus.Healthy);

        // A node whose only seed does not answer is a cluster of its own.
        using var alone = Build("127.0.0.1:0", [$"127.0.0.1:{FreePorts.Find(1)[0]}"], null);
        await alone.StartAsync();
        await CheckAsync("alone", alone, HealthStatus.Degraded);

        await Task.WhenAll(alone.StopAsync(), second.StopAsync(), third.StopAsync());
        await first.StopAsync();
        await CheckAsync("stopped", first, HealthStatus.Unhealthy);
        checklist.Check(
            "alive",
            lives.Count == 5 && lives.All(live => live.Status == HealthStatus.Healthy),
            "in every step, because a restart fixes none of these states");

        // Polls until the readiness check has the expected status, because nodes need a moment to find each other.
        async Task CheckAsync(string step, IHost host, HealthStatus wanted)
        {
            var checks = host.Services.GetRequiredService<HealthCheckService>();
            HealthReport report;
            var patience = TimeSpan.FromSeconds(15);
            var period = TimeSpan.FromMilliseconds(50);
            do
            {
                report = await checks.CheckHealthAsync(check => check.Tags.Contains(Ready));
                await Task.Delay(period);
                patience -= period;
            }
            while (report.Status != wanted && patience > TimeSpan.Zero);

            lives.Add(await checks.CheckHealthAsync(check => check.Tags.Contains(Live)));
            checklist.Check(step, report.Status == wanted, $"{report.Status}: {report.Entries.Values.Single().Description}");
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
