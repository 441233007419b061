using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.Tests;

/// <summary>Takes each packet, and delivers none.</summary>
internal sealed class DeafConnection : ITransportConnection
{
    public long Id => 1;

    public NodeEndpoint Peer => default;

    public NodeEndpoint RemoteEndpoint => default;

    public bool TrySend(ReadOnlySpan<byte> packet) => true;

    public void Close(Exception? error)
    {
        // Nothing is open.
    }
}
