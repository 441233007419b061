using System.Net;
using System.Net.Sockets;

namespace Gossip.Silos;

/// <summary>Finds a member that answers at one address, and advertises another one that cannot be reached.</summary>
internal static class AddressCheck
{
    /// <summary>Leaves TCP the time to repeat its first packet.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Gets the endpoint of a member's silo port, or null.</summary>
    public static IPEndPoint? SiloEndpointOf(ClusterMember member) =>
        IPEndPoint.TryParse(SiloMetadata.AddressOf(member)?.Split('@')[0] ?? "", out var endpoint) ? endpoint : null;

    /// <summary>Whether this node has connections with a member, and none of them with an endpoint's address. Only then is a dial worthwhile.</summary>
    public static bool IsDoubtful(GossipNode node, ClusterMember member, IPEndPoint advertised) =>
        advertised.Port != 0 && FindAnswering(node, member) is [_, ..] answering && !answering.Contains(advertised.Address);

    /// <summary>Describes the fault, or returns null. It dials only an endpoint that <see cref="IsDoubtful"/>.</summary>
    public static async Task<string?> FindAsync(GossipNode node, ClusterMember member, IPEndPoint advertised, CancellationToken cancellationToken)
    {
        if (!IsDoubtful(node, member, advertised) || await AcceptsAsync(advertised, cancellationToken).ConfigureAwait(false))
        {
            return null;
        }

        return Describe(node, member, advertised);
    }

    /// <summary>Describes an endpoint that has not accepted. Null if the member has lost its connections too, and so may have ended.</summary>
    public static string? Describe(GossipNode node, ClusterMember member, IPEndPoint advertised)
    {
        if (FindAnswering(node, member) is not [var answering, ..])
        {
            return null;
        }

        return $"Member {member.Id.DisplayName} answers at {answering}, but advertises {advertised}, which this machine cannot reach. "
            + $"On that member, set {nameof(GossipOptions.AdvertiseNetwork)} to the network that all silos and clients share, such as {NetworkOf(answering)}, "
            + $"or {nameof(GossipOptions.AdvertiseAddress)} to its address there. If it gives Orleans an AdvertisedIPAddress, change that too.";
    }

    public static async Task<bool> AcceptsAsync(IPEndPoint endpoint, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(ConnectTimeout);
        try
        {
            using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(endpoint, timeout.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is SocketException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return false;
        }
    }

    /// <summary>A connection from loopback has passed a local proxy, and says nothing about the member's machine.</summary>
    private static List<IPAddress> FindAnswering(GossipNode node, ClusterMember member) =>
        [.. node.Messages.HostLink.ConnectedAddressesOf(member).Where(static address => !IPAddress.IsLoopback(address))];

    /// <summary>The other machine's prefix is not known, so the example has the most common one.</summary>
    private static IPNetwork NetworkOf(IPAddress address) => new(address, address.AddressFamily == AddressFamily.InterNetwork ? 24 : 64);
}
