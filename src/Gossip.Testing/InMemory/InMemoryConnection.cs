using System.Threading.Channels;
using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.Testing;

/// <summary>One side of a connection on an <see cref="InMemoryNetwork"/>.</summary>
internal sealed class InMemoryConnection(InMemoryNetwork network, InMemoryTransport owner, NodeEndpoint remoteEndpoint) : ITransportConnection
{
    /// <summary>The capacity of the receive queue, in frames.</summary>
    private const int QueueLength = 1024;

    private readonly Channel<byte[]> _inbox = Channel.CreateBounded<byte[]>(QueueLength);
    private object _peer = default(NodeEndpoint);
    private InMemoryConnection? _remote;

    public long Id { get; } = network.NextId();

    public NodeEndpoint RemoteEndpoint => remoteEndpoint;

    public NodeEndpoint Peer
    {
        get => (NodeEndpoint)Volatile.Read(ref _peer);
        set => Volatile.Write(ref _peer, value);
    }

    /// <summary>The inbox of the other side.</summary>
    private ChannelWriter<byte[]> Outbox => _remote!._inbox.Writer;

    public static void Pair(InMemoryConnection dialled, InMemoryConnection accepted)
    {
        dialled._remote = accepted;
        accepted._remote = dialled;
    }

    public bool TrySend(ReadOnlySpan<byte> packet)
    {
        network.CountSent();
        var isQueued = Outbox.TryWrite(packet.ToArray());
        if (!isQueued)
        {
            network.CountHandled();
        }

        return isQueued;
    }

    /// <exception cref="ChannelClosedException">The connection has ended.</exception>
    public async ValueTask SendAsync(ReadOnlyMemory<byte> packet, CancellationToken cancellationToken)
    {
        while (!TrySend(packet.Span))
        {
            if (!await Outbox.WaitToWriteAsync(cancellationToken).ConfigureAwait(false))
            {
                throw new ChannelClosedException();
            }
        }
    }

    public void Close(Exception? error)
    {
        Outbox.TryComplete(error);
        _inbox.Writer.TryComplete(error);
    }

    /// <summary>Passes received frames to the sink until one side closes the connection.</summary>
    public async Task RunAsync(ITransportSink sink, CancellationToken cancellationToken)
    {
        Exception? failure = null;
        try
        {
            await foreach (var packet in _inbox.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            {
                try
                {
                    await sink.OnFrameAsync(this, packet, cancellationToken).ConfigureAwait(false);
                }
                finally
                {
                    network.CountHandled();
                }
            }
        }
        catch (Exception error)
        {
            failure = cancellationToken.IsCancellationRequested ? null : error;
        }

        Close(failure);
        while (_inbox.Reader.TryRead(out _))
        {
            network.CountHandled();
        }

        owner.Remove(this);
        sink.OnDisconnected(this, failure);
    }
}
