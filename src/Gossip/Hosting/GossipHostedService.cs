using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Hosting;

/// <summary>A marker service. If it is registered, the host does not start and stop the node: another component, such as an Orleans silo, does.</summary>
/// <param name="startAsync">Starts the node before that component has started. Null if the component cannot do that.</param>
/// <param name="stopAsync">Stops that component. Null if the component never has to stop before the host's web server.</param>
internal sealed class ExternalLifecycleMarker(
    Func<IServiceProvider, CancellationToken, Task>? startAsync, Func<IServiceProvider, CancellationToken, Task>? stopAsync)
{
    public Task StartAsync(IServiceProvider services, CancellationToken cancellationToken) =>
        startAsync?.Invoke(services, cancellationToken) ?? Task.CompletedTask;

    public Task StopAsync(IServiceProvider services, CancellationToken cancellationToken) =>
        stopAsync?.Invoke(services, cancellationToken) ?? Task.CompletedTask;
}

/// <summary>Starts the node once, for the host or for an earlier use, such as a migration before <c>Run</c>.</summary>
internal sealed class NodeStarter(GossipNode node)
{
    private readonly Lock _gate = new();
    private Task? _start;

    /// <summary>Starts the node, or waits for the start that has begun. A start that failed before it opened the port is tried again.</summary>
    public Task RunAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_start is null || (_start.IsCompleted && node.State == GossipNodeState.Created))
            {
                _start = node.StartAsync(cancellationToken);
                return _start;
            }

            return _start.WaitAsync(cancellationToken);
        }
    }
}

/// <summary>Starts and stops the node with the host, unless another component does.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The token source has no timer.")]
internal sealed class GossipHostedService : IHostedLifecycleService
{
    private readonly CancellationTokenSource _handedOver = new();
    private readonly IServiceProvider _services;
    private readonly ExternalLifecycleMarker? _externalLifecycle;
    private readonly GossipNode? _node;
    private bool _isKilled;

    public GossipHostedService(IServiceProvider services)
    {
        _services = services;
        _externalLifecycle = services.GetService<ExternalLifecycleMarker>();
        _node = OwnsNode ? services.GetRequiredService<GossipNode>() : null;
    }

    /// <summary>Whether the node starts and stops with the host.</summary>
    public bool OwnsNode => _externalLifecycle is null;

    /// <summary>
    /// Whether the node stops before the web server, which waits for the node's WebSockets. A node without its own port also has to stay reachable while
    /// it leaves, because another node may have to take over its table vote.
    /// </summary>
    public bool StopsFirst { get; set; }

    /// <summary>Fires before the web server stops, and after the cache has handed over, which may need the web connections.</summary>
    public CancellationToken PartsHandedOver => _handedOver.Token;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) =>
        OwnsNode ? _services.GetRequiredService<NodeStarter>().RunAsync(cancellationToken) : Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        var wasAskedToStop = _services.GetService<IHostApplicationLifetime>() is { ApplicationStopping.IsCancellationRequested: true };
        _isKilled = cancellationToken.IsCancellationRequested && !wasAskedToStop;
        _services.GetRequiredService<HostShutdown>().Token = cancellationToken;
        if (!StopsFirst)
        {
            return _handedOver.CancelAsync();
        }

        return _externalLifecycle?.StopAsync(_services, cancellationToken) ?? StopNodeAsync();
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Stops the node last, because any hosted service may use it while it stops.</summary>
    public Task StoppedAsync(CancellationToken cancellationToken) => StopNodeAsync();

    /// <summary>
    /// The node has its own <see cref="GossipOptions.StopTimeout"/>, because other services may have used up the host's time, and a voter that just ends can
    /// cost the majority. Only a stop that is cancelled from its beginning, with which tests kill a host, ends the node at once.
    /// </summary>
    private Task StopNodeAsync() => _node?.StopAsync(new CancellationToken(_isKilled)) ?? Task.CompletedTask;
}
