using System.Diagnostics;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Samples;

namespace Coordination;

/// <summary>
/// Runs a background service on exactly one of three processes, the leader. When the leader shuts down, the service moves to another process
/// immediately. When the leader is killed, the service moves once its lease has expired, after about ten seconds.
/// </summary>
internal static class Leader
{
    public static async Task RunAsync()
    {
        var options = new GossipOptions
        {
            ClusterName = $"leader-{Environment.ProcessId}",
            BindAddress = "127.0.0.1:0",
            Profile = GossipProfile.Local,
            Table = new TableOptions(),
        };
        await using var watcher = await GossipNode.StartAsync(options);
        await using var hosts = new Copies();
        foreach (var host in new[] { "ann", "bob", "eve" })
        {
            hosts.Start(host, nameof(Leader), options.ClusterName, watcher.View.Local.Address.ToString());
        }

        await watcher.WaitForMembersAsync(4);
        var (first, token) = await NextLeaderAsync(0);
        Console.WriteLine($"{first} is elected, with the token {token}");

        var time = Stopwatch.StartNew();
        await hosts.StopAsync(first);
        var (second, secondToken) = await NextLeaderAsync(token);
        Console.WriteLine($"{second} takes over {time.Elapsed.TotalSeconds:0.0} s after a shutdown, with the token {secondToken}");

        time.Restart();
        hosts.Kill(second);
        var (third, thirdToken) = await NextLeaderAsync(secondToken);
        Console.WriteLine($"{third} takes over {time.Elapsed.TotalSeconds:0.0} s after a crash, with the token {thirdToken}");

        // The job writes the name of its process to the store. Any node can look up the leader and its fencing token, which increases with each new leader.
        async Task<(string Name, long Token)> NextLeaderAsync(long after)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
            await foreach (var change in watcher.Store.WatchAsync("job", cancellationToken: timeout.Token))
            {
                if (change.Entry is { } entry && await watcher.Locks.FindAsync("job", timeout.Token) is { } leader && leader.Token > after)
                {
                    return (entry.ReadText(), leader.Token);
                }
            }

            throw new InvalidOperationException("The node stopped.");
        }
    }

    /// <summary>Runs in each of the three child processes. An application needs only this code to run a service on one of its hosts.</summary>
    public static async Task RunHostAsync(string name, string clusterName, string seed)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.AddGossip(options =>
        {
            options.ClusterName = clusterName;
            options.BindAddress = "127.0.0.1:0";
            options.Profile = GossipProfile.Local;
            options.Seeds.Add(seed);
        });
        builder.Services.AddSingleton(new HostName(name));
        builder.Services.AddGossipLeaderService<Job>("job");
        using var host = builder.Build();
        await host.StartAsync();
        await Copies.WaitForStopAsync();
        await host.StopAsync();
    }
}

/// <summary>The application's background work. It runs only while this process is the leader.</summary>
internal sealed class Job(GossipLock leadership, IGossipStore store, HostName name) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        Console.WriteLine($"  {name.Text} begins. Other systems can refuse tokens below {leadership.Token}.");
        await store.SetAsync("job", name.Text, new() { BoundTo = leadership }, stoppingToken);
        await Task.Delay(Timeout.Infinite, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Console.WriteLine($"  {name.Text} ends.");
    }
}

/// <summary>The name of this process.</summary>
internal sealed record HostName(string Text);
