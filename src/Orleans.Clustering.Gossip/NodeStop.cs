using Gossip;
using Microsoft.Extensions.Hosting;

namespace Orleans.Clustering.Gossip;

/// <summary>Stops the node after its silo or client. If the whole host is stopping, the node first serves the remaining hosted services.</summary>
internal sealed class NodeStop : IHostedLifecycleService
{
    private readonly Lock _gate = new();
    private bool _isHostStopping;
    private GossipNode? _deferred;

    public Task RequestAsync(GossipNode node, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_isHostStopping)
            {
                _deferred = node;
                return Task.CompletedTask;
            }
        }

        return node.StopAsync(cancellationToken);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            _isHostStopping = true;
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            _isHostStopping = false;
        }

        return _deferred?.StopAsync(cancellationToken) ?? Task.CompletedTask;
    }
}
