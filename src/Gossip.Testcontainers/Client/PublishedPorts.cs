using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Messaging;

namespace Gossip.Testcontainers;

/// <summary>Lets the client reach each silo at its published ports. The addresses that silos advertise exist only in the containers' network.</summary>
internal sealed class PublishedPorts(SiloCluster cluster) : IGossipDialer, IGatewayListProvider
{
    public TimeSpan MaxStaleness => TimeSpan.FromSeconds(1);

    public bool IsUpdatable => true;

    public IReadOnlyList<string> Seeds => [.. EndpointsAt(cluster.Settings.GossipPort).Select(static endpoint => endpoint.ToString())];

    public async ValueTask<Stream?> DialAsync(IPEndPoint? address, Uri? webAddress, CancellationToken cancellationToken)
    {
        var (published, isolation) = await FindAsync(address, cancellationToken).ConfigureAwait(false);
        var socket = new Socket(published.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(published, cancellationToken).ConfigureAwait(false);
            isolation.Register(socket.Dispose);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Wraps Orleans' connection factory. Its key is not public, so the existing registration supplies it.</summary>
    public void RedirectOrleans(IServiceCollection services)
    {
        var original = services.LastOrDefault(static service => service.IsKeyedService && service.ServiceType == typeof(IConnectionFactory));
        var create = original?.KeyedImplementationFactory ?? throw new SiloClusterException(
            "This version of Orleans has no connection factory that the client could redirect. Use Orleans 10.4 in the test project.");
        services.AddKeyedSingleton<IConnectionFactory>(original.ServiceKey, (provider, key) => new Redirect(this, (IConnectionFactory)create(provider, key)));
    }

    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    /// <summary>Stands in for the provider of an external table, so that the client needs no access to that database.</summary>
    public Task<IList<Uri>> GetGateways() =>
        Task.FromResult<IList<Uri>>([.. EndpointsAt(cluster.Settings.GatewayPort).Select(static endpoint => endpoint.ToGatewayUri())]);

    private IEnumerable<IPEndPoint> EndpointsAt(int port) =>
        cluster.Silos.Where(static silo => silo.IsReachable).Select(silo => new IPEndPoint(silo.Address!, port));

    private async Task<(IPEndPoint Published, CancellationToken Isolation)> FindAsync(IPEndPoint? advertised, CancellationToken cancellationToken)
    {
        var silo = cluster.Silos.FirstOrDefault(silo => silo.IsReachable && silo.Address!.Equals(advertised?.Address))
            ?? throw new SocketException((int)SocketError.HostUnreachable);
        if (!silo.Container.GetMappedPublicPorts().TryGetValue((ushort)advertised!.Port, out var port))
        {
            throw new IOException($"Silo {silo.Name} advertises {advertised}, but that port is not published. Pass it to WithPorts.");
        }

        var addresses = await Dns.GetHostAddressesAsync(silo.Container.Hostname, cancellationToken).ConfigureAwait(false);
        var host = addresses.MinBy(static address => address.AddressFamily != AddressFamily.InterNetwork)!;
        return (new IPEndPoint(host, port), silo.Isolation);
    }

    private sealed class Redirect(PublishedPorts ports, IConnectionFactory sockets) : IConnectionFactory
    {
        public async ValueTask<ConnectionContext> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
        {
            var (published, isolation) = await ports.FindAsync(endpoint as IPEndPoint, cancellationToken).ConfigureAwait(false);
            var connection = await sockets.ConnectAsync(published, cancellationToken).ConfigureAwait(false);
            var abort = isolation.Register(connection.Abort);
            connection.ConnectionClosed.Register(() => abort.Unregister());
            return connection;
        }
    }
}
