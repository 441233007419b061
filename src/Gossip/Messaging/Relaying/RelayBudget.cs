namespace Gossip.Messaging;

/// <summary>Limits the bytes and packets that a member relays in each second.</summary>
internal sealed class RelayBudget(int bytesPerSecond, TimeProvider time)
{
    /// <summary>
    /// The maximum number of packets per second. A byte limit alone is not enough, because each packet has a fixed cost, however small it is.
    /// </summary>
    private const int MaxPackets = 4096;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private long _periodStart = time.GetTimestamp();
    private int _packets;
    private long _bytes;

    public bool TryTake(int size)
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_periodStart) >= Period)
            {
                (_periodStart, _packets, _bytes) = (time.GetTimestamp(), 0, 0);
            }

            if (_packets == MaxPackets || _bytes + size > bytesPerSecond)
            {
                return false;
            }

            _packets++;
            _bytes += size;
            return true;
        }
    }
}
