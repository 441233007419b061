using System.Collections.Concurrent;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>
/// Decides whether a peer is dialled by its socket address or by its URL. When a peer has both, the socket address is tried first. If only the URL works, the
/// socket address is skipped for a minute, so that a blocked port does not delay every dial.
/// </summary>
internal sealed class LinkRouter(LinkDialer socketDialer, LinkDialer webDialer, TransportOptions options)
{
    /// <summary>
    /// How long a blocked port is remembered. It is short because the port may not be blocked at all: the host may only have been down briefly.
    /// </summary>
    private static readonly TimeSpan BlockedPortLifetime = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The largest number of blocked ports that are remembered. It exceeds the usual number of connections. At the limit, all entries are cleared, which only
    /// makes a few dials slower.
    /// </summary>
    private const int MaxBlockedPorts = 4096;

    private readonly ConcurrentDictionary<NodeEndpoint, Instant> _blocked = new();

    public ILinkOpening Dial(NodeEndpoint peer)
    {
        if (peer.Web is null)
        {
            return socketDialer(peer);
        }

        return peer.HasSocket ? new LazyLink(peer, OpenAsync) : webDialer(peer);
    }

    private bool IsBlocked(in NodeEndpoint peer) =>
        _blocked.TryGetValue(peer, out var since) && options.TimeProvider.Since(since) < BlockedPortLifetime;

    private void MarkBlocked(in NodeEndpoint peer)
    {
        if (_blocked.Count >= MaxBlockedPorts)
        {
            _blocked.Clear();
        }

        _blocked[peer] = options.TimeProvider.GetInstant();
    }

    private async ValueTask<IByteLink> OpenAsync(NodeEndpoint peer, CancellationToken cancellationToken)
    {
        if (IsBlocked(peer))
        {
            return await OpenAsync(webDialer, peer, cancellationToken).ConfigureAwait(false);
        }

        // The socket address gets half of the dial timeout, the URL the other half.
        using var socketTimeout = new CancellationTokenSource(options.DialTimeout / 2, options.Scheduler.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(socketTimeout.Token, cancellationToken);
        try
        {
            return await OpenAsync(socketDialer, peer, linked.Token).ConfigureAwait(false);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            var link = await OpenAsync(webDialer, peer, cancellationToken).ConfigureAwait(false);
            MarkBlocked(peer); // only after the URL worked: if both fail, a blocked port is not the cause
            return link;
        }
    }

    private static async ValueTask<IByteLink> OpenAsync(LinkDialer dialer, NodeEndpoint peer, CancellationToken cancellationToken)
    {
        using var opening = dialer(peer);
        return await opening.OpenAsync(cancellationToken).ConfigureAwait(false);
    }
}
