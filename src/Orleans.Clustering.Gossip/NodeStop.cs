using Gossip;
using Microsoft.Extensions.Hosting;

namespace Orleans.Clustering.Gossip;

/// <summary>Stops the node after its silo or client. If the whole host is stopping, the node first serves the remaining hosted services.</summary>
internal sealed class NodeStop(IHostApplicationLifetime? host = null) : IHostedLifecycleService
{
    private readonly Lock _gate = new();
    private bool _isHostStopping;
    private GossipNode? _deferred;
    private CancellationToken _nodeToken;

    /// <summary>
    /// Gets the token for the node's stop, when the host's stop begins. As in a host without Orleans, the node has its own <c>StopTimeout</c>, because other
    /// services may use up the host's time. Only a stop that is cancelled from its beginning, as by <c>KillSiloAsync</c>, ends the node at once.
    /// </summary>
    public CancellationToken GetNodeToken(CancellationToken hostToken)
    {
        var wasAskedToStop = host is { ApplicationStopping.IsCancellationRequested: true };
        return new CancellationToken(hostToken.IsCancellationRequested && !wasAskedToStop);
    }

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

        // A host that is disposed without a stop, as after a failed start, makes Orleans pass a cancelled token. The node must still hand over its votes.
        return node.StopAsync(host is null ? cancellationToken : CancellationToken.None);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            _isHostStopping = true;
            _nodeToken = GetNodeToken(cancellationToken);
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

        return _deferred?.StopAsync(_nodeToken) ?? Task.CompletedTask;
    }
}
