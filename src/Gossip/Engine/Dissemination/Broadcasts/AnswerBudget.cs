namespace Gossip.Engine;

/// <summary>A token bucket that limits how many bytes per second a node sends in answer to broadcast repair messages. The bucket starts full.</summary>
internal sealed class AnswerBudget(int burst, int bytesPerSecond)
{
    private double _tokens = burst;
    private long _lastRefill = long.MinValue;

    public bool TryTake(int bytes, long now)
    {
        if (_lastRefill != long.MinValue)
        {
            _tokens = Math.Min(burst, _tokens + ((double)(now - _lastRefill) / TimeSpan.TicksPerSecond * bytesPerSecond));
        }

        _lastRefill = now;
        if (bytes > _tokens)
        {
            return false;
        }

        _tokens -= bytes;
        return true;
    }
}
