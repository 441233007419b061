using Microsoft.Extensions.Hosting;

namespace Gossip.World;

/// <summary>Stops the node with the host's token, which stands for a crash here. The library would let a node that has begun to stop go on.</summary>
internal sealed class CrashableStop(GossipNode node) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => node.StopAsync(cancellationToken);
}
