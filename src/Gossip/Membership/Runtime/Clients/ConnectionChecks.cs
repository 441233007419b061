using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.Runtime;

/// <summary>
/// Makes a client check each of its connections to members. A member cannot dial a client, so only the client can replace a connection that a NAT router or
/// firewall has dropped.
/// </summary>
internal sealed class ConnectionChecks(ITransport transport, ObservableValue<ClusterView> views, TimeProvider time) : INodeService, IAsyncDisposable
{
    /// <summary>Short enough to find and replace a dropped connection within 5 s, the default timeout of a message without Orleans.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    private ITimer? _timer;

    public void Start() => _timer = time.CreateTimer(_ => CheckAll(), state: null, Period, Period);

    public ValueTask DisposeAsync() => _timer?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Checks the connections that exist, and opens none.</summary>
    private void CheckAll()
    {
        foreach (var member in views.Current.Present.Where(static member => !member.IsLocal))
        {
            _ = transport.CheckConnectionAsync(member.Endpoint);
        }
    }
}
