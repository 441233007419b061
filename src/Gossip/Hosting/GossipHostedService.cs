using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Hosting;

/// <summary>Marks that another component, such as a silo, starts and stops the node instead of the host.</summary>
/// <param name="stopAsync">Stops that component, or null when it never has to stop before the web server of the host.</param>
internal sealed class ExternalLifecycle(Func<IServiceProvider, CancellationToken, Task>? stopAsync)
{
    public Task StopAsync(IServiceProvider services, CancellationToken cancellationToken) => stopAsync?.Invoke(services, cancellationToken) ?? Task.CompletedTask;
}

/// <summary>Starts and stops the node with the host, unless another component does.</summary>
internal sealed class GossipHostedService : IHostedLifecycleService
{
    private readonly IServiceProvider _services;
    private readonly ExternalLifecycle? _other;
    private readonly GossipNode? _node;

    public GossipHostedService(IServiceProvider services)
    {
        _services = services;
        _other = services.GetService<ExternalLifecycle>();
        _node = IsMine ? services.GetRequiredService<GossipNode>() : null;
    }

    /// <summary>Whether the node starts and stops with the host.</summary>
    public bool IsMine => _other is null;

    /// <summary>
    /// Whether the node stops before all other services do. A node without its own port can be reached only while the web server listens. It must be
    /// reachable while it leaves, because another node may have to replace it as a voter.
    /// </summary>
    public bool StopsFirst { get; set; }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => _node?.StartAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) =>
        !StopsFirst ? Task.CompletedTask : _other?.StopAsync(_services, cancellationToken) ?? _node!.StopAsync(cancellationToken);

    public Task StopAsync(CancellationToken cancellationToken) => _node?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
