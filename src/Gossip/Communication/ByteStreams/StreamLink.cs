using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.ByteStreams;

/// <summary>
/// Multiplexes the streams on one connection between two nodes. It passes each received frame to its stream. The streams take turns sending while the
/// connection's send queue has room.
/// </summary>
internal sealed class StreamLink(
    ITransportConnection connection, NodeInstance self, NodeInstance peer, int window, INodeContext host, StreamCounters counters)
{
    private readonly Dictionary<StreamKey, GossipStream> _streams = [];
    private readonly StreamScheduler<GossipStream> _schedule = new();
    private bool _isClosed;

    /// <summary>The lock for all streams of the connection. It is held while frames are queued on the connection, but never while user code runs.</summary>
    public Lock Gate { get; } = new();

    public ITransportConnection Connection => connection;

    public NodeInstance Self => self;

    public NodeInstance Peer => peer;

    public StreamCounters Counters => counters;

    /// <summary>The initial flow-control credit that this side grants on each stream, in bytes.</summary>
    public int Window => window;

    public int Count
    {
        get
        {
            lock (Gate)
            {
                return _streams.Count;
            }
        }
    }

    public bool Contains(StreamKey key)
    {
        lock (Gate)
        {
            return _streams.ContainsKey(key);
        }
    }

    /// <summary>Adds a stream. If the connection has ended, the stream is aborted.</summary>
    public void Add(GossipStream stream)
    {
        lock (Gate)
        {
            _streams.Add(stream.Key, stream);
            if (_isClosed)
            {
                stream.FailLocked(StreamTermination.ConnectionLost, notifyPeer: false);
            }

            Schedule(stream);
        }
    }

    /// <summary>Passes a frame to its stream. Returns false when the stream is unknown or has ended.</summary>
    public bool TryDispatch(MessageKind kind, in StreamFrame frame)
    {
        lock (Gate)
        {
            if (!_streams.TryGetValue(frame.Key, out var stream))
            {
                return false;
            }

            stream.OnFrame(kind, frame);
            return true;
        }
    }

    /// <summary>Resumes sending when the connection's send queue has room again.</summary>
    public void OnSendSpaceAvailable()
    {
        lock (Gate)
        {
            SendDueFrames();
        }
    }

    /// <summary>Aborts all streams.</summary>
    /// <param name="ending">The reason.</param>
    /// <param name="notifyPeer">Whether to abort them on the other side, too. False when the connection has ended.</param>
    public void FailAll(in StreamTermination ending, bool notifyPeer)
    {
        lock (Gate)
        {
            _isClosed |= !notifyPeer;
            foreach (var stream in _streams.Values.ToArray())
            {
                stream.FailLocked(ending, notifyPeer);
            }
        }
    }

    /// <summary>Sends an empty packet, so that the connection is not closed as idle.</summary>
    public void SendKeepAlive()
    {
        Span<byte> packet = stackalloc byte[PacketHeader.Size];
        Header.Write(packet);
        _ = connection.TrySend(packet); // a connection with a full queue is not idle
    }

    public void OnViolation(string problem) => host.Logger.StreamViolation(peer, problem);

    /// <summary>
    /// Handles a change in a stream's state: sends the frames that are due, or removes the stream if it has ended. The caller holds the lock.
    /// </summary>
    public void Schedule(GossipStream stream)
    {
        if (stream.IsFinished)
        {
            Remove(stream);
            return;
        }

        _schedule.Add(stream, stream.IsUrgent);
        SendDueFrames();
    }

    private PacketHeader Header => host.Header() with { Kind = PacketKind.Stream };

    private void SendDueFrames()
    {
        if (_isClosed)
        {
            return;
        }

        using var packet = new RentedBuffer(StreamPacket.MaxSize);
        var header = Header;
        while (_schedule.TryPeek(out var stream) && stream.TryWriteFrame(header, packet.Bytes, out var hasFrame))
        {
            _schedule.Remove();
            if (stream.IsFinished)
            {
                Remove(stream);
            }
            else if (hasFrame)
            {
                _schedule.Add(stream, stream.IsUrgent);
            }
        }
    }

    private void Remove(GossipStream stream)
    {
        // If the other side wrongly reuses a stream number, the key may already belong to another stream.
        if (_streams.TryGetValue(stream.Key, out var present) && present == stream)
        {
            _streams.Remove(stream.Key);
            stream.OnRemoved();
        }
    }
}
