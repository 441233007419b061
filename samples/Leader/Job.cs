using Gossip;
using Microsoft.Extensions.Hosting;

namespace Leader;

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
