using Gossip.Messaging;

namespace Gossip.ByteStreams;

/// <summary>Limits the number of streams, in total and per peer. A stream counts until it has ended and its handler has returned.</summary>
internal sealed class StreamQuota(int limit, int limitPerPeer)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, int> _peers = [];
    private readonly BackgroundWorkTracker _streams = new();

    public int Count => _streams.Count;

    /// <summary>The number of peers that have at least one stream.</summary>
    public int PeerCount
    {
        get
        {
            lock (_gate)
            {
                return _peers.Count;
            }
        }
    }

    /// <summary>Adds a stream to the count of a peer, if the limits allow it.</summary>
    /// <returns>Null on success. Otherwise a message that names the limit that was reached.</returns>
    public string? TryAdd(NodeId peer)
    {
        lock (_gate)
        {
            var peerStreams = _peers.GetValueOrDefault(peer);
            if (Count >= limit || peerStreams >= limitPerPeer)
            {
                return Count >= limit
                    ? $"StreamingOptions.{nameof(StreamingOptions.MaxStreams)} allows {limit} open streams"
                    : $"StreamingOptions.{nameof(StreamingOptions.MaxStreamsPerPeer)} allows {limitPerPeer} open streams with one node";
            }

            _peers[peer] = peerStreams + 1;
            _streams.Begin();
            return null;
        }
    }

    public void Remove(NodeId peer)
    {
        lock (_gate)
        {
            if (--_peers[peer] == 0)
            {
                _peers.Remove(peer);
            }

            _streams.End();
        }
    }

    /// <summary>Returns a task that completes when there are no streams.</summary>
    public Task WhenIdle() => _streams.WhenIdle();
}
