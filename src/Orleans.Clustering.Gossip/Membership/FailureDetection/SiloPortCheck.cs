using System.Net;
using System.Net.Sockets;
using Gossip.Transport;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Tries to connect to a silo's ports. For a paused process, the operating system still accepts connections. A host that is cut off does not answer at all.
/// The ports of an ended process refuse connections, and so can a firewall.
/// </summary>
/// <remarks>
/// All of the silo's ports must refuse the connection, because one port can refuse even though the silo is running. For example, a silo in Orleans'
/// <c>TestCluster</c> does not listen on its silo port, and a firewall may reject connections to one port.
/// </remarks>
internal static class SiloPortCheck
{
    /// <summary>
    /// Gets the two endpoints at which other processes reach a silo: its silo port, and its gossip port (or its web server, if it has no gossip
    /// port).
    /// </summary>
    public static EndPoint[] EndpointsOf(SiloAddress silo, global::Gossip.ClusterMember member) =>
        [silo.Endpoint, member is { Address.Port: 0, WebAddress: { } web } ? new DnsEndPoint(web.IdnHost, web.Port) : member.Address];

    public static async Task<PortProbeResult> CheckAsync(IEnumerable<EndPoint> endpoints, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var results = await Task.WhenAll(endpoints.Select(endpoint => ConnectAsync(endpoint, timeout, cancellationToken))).ConfigureAwait(false);
        if (Array.TrueForAll(results, static result => result == SocketError.Success))
        {
            return PortProbeResult.Accepting;
        }

        if (Array.TrueForAll(results, static result => result == SocketError.ConnectionRefused))
        {
            return PortProbeResult.Refusing;
        }

        if (results.Contains(SocketError.Success))
        {
            return PortProbeResult.Mixed;
        }

        return results.Contains(SocketError.ConnectionRefused) ? PortProbeResult.None : PortProbeResult.Silent;
    }

    private static async Task<(IPAddress[] Addresses, int Port)> ResolveAsync(EndPoint endpoint, CancellationToken cancellationToken)
    {
        if (endpoint is DnsEndPoint name)
        {
            var addresses = await Dns.GetHostAddressesAsync(name.Host, cancellationToken).ConfigureAwait(false);
            return (addresses, name.Port);
        }

        var numeric = (IPEndPoint)endpoint;
        return ([numeric.Address], numeric.Port);
    }

    private static async Task<SocketError> ConnectAsync(EndPoint endpoint, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutSource.CancelAfter(timeout);
        try
        {
            var (addresses, port) = await ResolveAsync(endpoint, timeoutSource.Token).ConfigureAwait(false);
            using var socket = await FailFastConnect.ConnectAsync(addresses, port, timeoutSource.Token).ConfigureAwait(false);
            return SocketError.Success;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return SocketError.TimedOut;
        }
    }
}
