using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>
/// An established two-way byte stream to a peer, such as a TCP socket, a TLS stream or a WebSocket. A new kind of link needs to implement only this
/// interface, because <see cref="StreamConnection"/> adds framing, queues and timeouts. One read and one write can be in progress at the same time. Disposing
/// the link ends both.
/// </summary>
internal interface IByteLink : IDisposable
{
    /// <summary>
    /// The most bytes to ask of a WebSocket at once. It returns only with a full buffer or a whole frame, so a longer read on a slow network would look like a
    /// stall. TLS has the same unit.
    /// </summary>
    const int MaxSegmentRead = 16 * 1024;

    /// <summary>The endpoint of the other side, for logs. Behind a proxy, this is the proxy's endpoint.</summary>
    NodeEndpoint RemoteEndpoint { get; }

    /// <summary>
    /// The node that the other side has identified itself as. All packets on the link must come from it. If this kind of link does not identify nodes, the
    /// property has the default value.
    /// </summary>
    NodeId RemoteNode => default;

    /// <summary>The port of this side's TCP socket, or 0 if the link has no socket of its own.</summary>
    int LocalPort => 0;

    /// <summary>Whether the link has arrived with the <see cref="MssMarker"/>.</summary>
    bool IsMarked => false;

    /// <summary>Whether bytes may become readable only in large segments. On a slow network, seconds without a byte are then normal.</summary>
    bool ReceivesWholeSegments => false;

    /// <summary>Receives bytes. Returns 0 when the peer will send no more.</summary>
    ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken);

    /// <summary>Sends all <paramref name="bytes"/>, which must not change before the task ends.</summary>
    ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken);

    /// <summary>Ends the sending direction. Bytes from the peer can still be received.</summary>
    ValueTask CompleteAsync(CancellationToken cancellationToken);
}

/// <summary>
/// A link that is not established yet: a peer to dial, or an accepted connection before its handshake. Disposing it without calling <see cref="OpenAsync"/>
/// refuses the link.
/// </summary>
internal interface ILinkOpening : IDisposable
{
    /// <summary>Asks for the <see cref="MssMarker"/>. Call it before <see cref="OpenAsync"/>.</summary>
    void Mark()
    {
        // Optional: only a dial with a socket of its own can set the mark.
    }

    /// <summary>Establishes the link. Call it once. When it throws, it leaves nothing open.</summary>
    ValueTask<IByteLink> OpenAsync(CancellationToken cancellationToken);
}

/// <summary>A link that is already established, for example by a web server.</summary>
internal sealed class EstablishedLink(IByteLink link) : ILinkOpening
{
    public ValueTask<IByteLink> OpenAsync(CancellationToken cancellationToken) => ValueTask.FromResult(link);

    public void Dispose() => link.Dispose();
}

/// <summary>A link that is dialled only when it is opened.</summary>
internal sealed class LazyLink(NodeEndpoint peer, Func<NodeEndpoint, CancellationToken, ValueTask<IByteLink>> open) : ILinkOpening
{
    public ValueTask<IByteLink> OpenAsync(CancellationToken cancellationToken) => open(peer, cancellationToken);

    public void Dispose()
    {
        // There is nothing to release, because the caller of OpenAsync owns the link.
    }
}

/// <summary>Prepares a dial to a peer. It must not block: <see cref="ILinkOpening.OpenAsync"/> does the work.</summary>
internal delegate ILinkOpening LinkDialer(NodeEndpoint peer);
