using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>A TCP connection that is dialled only when it is opened.</summary>
/// <param name="peer">The target.</param>
/// <param name="createLink">Makes a link of the connected socket, which it then owns.</param>
internal sealed class LazySocketLink(NodeEndpoint peer, Func<EventLoopSocket, CancellationToken, ValueTask<IByteLink>> createLink) : ILinkOpening
{
    private bool _isMarked;

    public static ILinkOpening Plain(NodeEndpoint peer) => new LazySocketLink(peer, static (socket, _) => new(new SocketLink(socket)));

    public void Mark() => _isMarked = true;

    public async ValueTask<IByteLink> OpenAsync(CancellationToken cancellationToken)
    {
        var socket = await EventLoopSocket.ConnectAsync(peer, _isMarked, cancellationToken).ConfigureAwait(false);
        return await createLink(socket, cancellationToken).ConfigureAwait(false);
    }

    public void Dispose()
    {
        // There is nothing to release, because the caller of OpenAsync owns the link.
    }
}
