using Gossip.Primitives;

namespace Gossip.Messaging;

/// <summary>Keeps the <see cref="LaneSequenceNumbers"/> of the nodes that were forgotten last. Not thread-safe.</summary>
internal sealed class RetiredLanes(int capacity)
{
    /// <summary>A lane that was used more recently is kept. Its node may be returning, or may send through a relay.</summary>
    private static readonly TimeSpan MinIdleTime = TimeSpan.FromMinutes(1);

    private readonly OrderedDictionary<NodeInstance, LaneSequenceNumbers> _numbers = [];

    public bool TryRetire(LanePeer peer, Instant now)
    {
        if (peer.Lane.Read(engine => engine.TryRetire(now - MinIdleTime)) is not { } numbers)
        {
            return false;
        }

        _numbers[peer.Instance] = numbers;
        if (_numbers.Count > capacity)
        {
            _numbers.RemoveAt(0);
        }

        return true;
    }

    /// <summary>Gives a new peer the numbers of its predecessor, if it has one.</summary>
    public void Resume(LanePeer peer)
    {
        if (_numbers.Remove(peer.Instance, out var numbers))
        {
            peer.Lane.Engine.Resume(numbers);
        }
    }
}
