using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>Ties the gossip node to the lifetime of an Orleans client. Orleans begins that lifecycle when the client has connected to a gateway.</summary>
internal sealed class ClientNode(
    GossipNode node, NodeStop stop, TableMode table, ClientMembership membership, AddressMonitor addresses, GatewayMonitor gateways)
    : ILifecycleParticipant<IClusterClientLifecycle>, ILifecycleObserver, IDisposable
{
    private readonly NodeStart _start = new(node, () => node.StartAsync());
    private readonly CancellationTokenSource _stopping = new();
    private Task _following = Task.CompletedTask;
    private Task _watching = Task.CompletedTask;

    /// <summary>Fires when the client stops, or is disposed.</summary>
    public CancellationToken Stopping => _stopping.Token;

    /// <inheritdoc cref="NodeStart.WaitAsync"/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        addresses.Start();
        return _start.WaitAsync(cancellationToken);
    }

    public void Participate(IClusterClientLifecycle lifecycle) => lifecycle.Subscribe(nameof(ClientNode), ServiceLifecycleStage.RuntimeInitialize - 1, this);

    public async Task OnStart(CancellationToken cancellationToken = default)
    {
        if (table.IsExternal)
        {
            await membership.ReadAsync(cancellationToken).ConfigureAwait(false);
            await StartAsync(cancellationToken).ConfigureAwait(false);
            _following = membership.FollowAsync(_stopping.Token);
        }

        _watching = gateways.RunAsync(_stopping.Token);
    }

    public async Task OnStop(CancellationToken cancellationToken = default)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_following, _watching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await stop.RequestAsync(node, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Only cancels, because the source has no timer, and a host can be disposed without a stop.</summary>
    public void Dispose() => _stopping.Cancel();
}
