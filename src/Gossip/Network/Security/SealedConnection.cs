using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.Security;

/// <summary>A connection that seals (encrypts and authenticates) the frames that it sends.</summary>
internal sealed class SealedConnection(SealedTransport owner, ITransportConnection inner) : ITransportConnection
{
    private bool _isTrusted;

    public ITransportConnection Inner => inner;

    /// <summary>
    /// Whether the connection has ever delivered a frame that this node could read. If so, the peer belongs to the cluster, and later frames that cannot be
    /// decrypted do not close the connection.
    /// </summary>
    public bool IsTrusted
    {
        get => Volatile.Read(ref _isTrusted);
        set => Volatile.Write(ref _isTrusted, value);
    }

    public long Id => inner.Id;

    public NodeEndpoint Peer => inner.Peer;

    public NodeEndpoint RemoteEndpoint => inner.RemoteEndpoint;

    public NodeId RemoteNode => inner.RemoteNode;

    public int LocalPort => inner.LocalPort;

    public bool IsMarked => inner.IsMarked;

    public RemoteCloseKind Ending => inner.Ending;

    public bool IsReplaced => inner.IsReplaced;

    public bool IsLoaded => inner.IsLoaded;

    public bool IsStalled => inner.IsStalled;

    public void OnPeerTrial() => inner.OnPeerTrial();

    public bool TrySend(ReadOnlySpan<byte> packet) => TryQueue(new(packet));

    public bool TryQueue(in OutgoingFrame frame) => inner.TryQueue(frame with { Seal = owner.FrameSeal });

    public void Flush() => inner.Flush();

    public void Close(Exception? error) => inner.Close(error);
}
