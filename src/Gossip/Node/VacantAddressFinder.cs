using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Silos;
using Gossip.Transport;

namespace Gossip.Node;

/// <summary>Opens a connection, and closes it again.</summary>
/// <exception cref="SocketException">No connection came about.</exception>
internal delegate Task PortCheck(IPEndPoint port, CancellationToken cancellationToken);

/// <summary>Finds the listed addresses at which no node runs. See <see cref="NodeList.Vacant"/>.</summary>
/// <remarks>
/// A firewall that lacks the gossip port refuses too. Silos cannot work without their silo port, so that port must refuse as well, while it accepts at a
/// member. Only Orleans' default port counts, because silos with different ports would each find the other's port closed.
/// </remarks>
internal sealed class VacantAddressFinder(PortCheck check)
{
    private const int SiloPort = 11111;

    private Dictionary<NodeEndpoint, TimeSpan> _refusingSince = [];
    private ImmutableHashSet<NodeEndpoint> _vacant = [];

    public static async Task ConnectAsync(IPEndPoint port, CancellationToken cancellationToken) =>
        (await FailFastConnect.ConnectAsync([port.Address], port.Port, cancellationToken).ConfigureAwait(false)).Dispose();

    /// <summary>Checks each address once. If an address has not refused by the deadline, its time of continuous refusal starts again from zero.</summary>
    public async Task<ImmutableHashSet<NodeEndpoint>> FindAsync(TimeSpan now, NodeList list, ClusterView view, CancellationToken deadline)
    {
        var unused = list.Nodes.Where(node => node.HasSocket && !view.Members.Any(member => MayRunAt(member, node))).ToList();
        if (unused.Count == 0 || FindControl(view) is not { } control)
        {
            _refusingSince.Clear();
            _vacant = [];
            return _vacant;
        }

        var refusals = await Task.WhenAll(unused.Select(node => RefusesAllAsync(node, deadline))).ConfigureAwait(false);
        _refusingSince = unused.Where((_, index) => refusals[index]).ToDictionary(static node => node, node => _refusingSince.GetValueOrDefault(node, now));
        var due = _refusingSince.Where(node => now - node.Value >= NodeList.LossTime).Select(static node => node.Key).ToImmutableHashSet();
        var isConfirmed = due.IsSubsetOf(_vacant) || await TryAsync(control, deadline).ConfigureAwait(false) == SocketError.Success;
        _vacant = isConfirmed ? due : [];
        return _vacant;
    }

    private static bool MayRunAt(ClusterMember member, NodeEndpoint node) => node.SharesAddressWith(member.Endpoint) && MayRun(member);

    private static bool MayRun(ClusterMember member) =>
        member.IsLocal || member.IsPresent || member.Verdict is not (MemberVerdict.Refusing or MemberVerdict.Ended);

    /// <summary>Gets the silo port of a present member, if all known silos have the default port. Their addresses read <c>ip:port@generation</c>.</summary>
    private static IPEndPoint? FindControl(ClusterView view)
    {
        var silos = view.Members.Prepend(view.Local).Where(static member => SiloMetadata.AddressOf(member) is not null).ToList();
        return silos.TrueForAll(static silo => SiloMetadata.AddressOf(silo)!.Contains($":{SiloPort}@", StringComparison.Ordinal))
            && silos.Find(static silo => silo.IsPresent && silo.Endpoint.HasSocket) is { } control
            ? new IPEndPoint(control.Address.Address, SiloPort)
            : null;
    }

    private async Task<bool> RefusesAllAsync(NodeEndpoint node, CancellationToken deadline) =>
        await TryAsync(new IPEndPoint(node.ToIPAddress(), SiloPort), deadline).ConfigureAwait(false) == SocketError.ConnectionRefused
        && await TryAsync(node.ToIPEndPoint(), deadline).ConfigureAwait(false) == SocketError.ConnectionRefused;

    private async Task<SocketError> TryAsync(IPEndPoint port, CancellationToken deadline)
    {
        try
        {
            await check(port, deadline).ConfigureAwait(false);
            return SocketError.Success;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return (e as SocketException)?.SocketErrorCode ?? SocketError.TimedOut;
        }
    }
}
