using System.Diagnostics.CodeAnalysis;

namespace Orleans.Clustering.Gossip;

/// <summary>Spreads the migrations and deactivations of a silo evenly over time. Thread-safe.</summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The semaphore has no wait handle, so there is nothing to release.")]
internal sealed class MoveRateLimiter(int movesPerSecond, TimeProvider time)
{
    /// <summary>The unused time that later moves may make up for, because timers are coarser than the interval.</summary>
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(50);

    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly long _startedAt = time.GetTimestamp();
    private readonly TimeSpan _interval = TimeSpan.FromSeconds(1) / movesPerSecond;
    private TimeSpan _nextAt;

    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var now = time.GetElapsedTime(_startedAt);
            if (_nextAt > now)
            {
                await Task.Delay(_nextAt - now, time, cancellationToken).ConfigureAwait(false);
            }
            else if (_nextAt < now - Slack)
            {
                _nextAt = now - Slack;
            }

            _nextAt += _interval;
        }
        finally
        {
            _gate.Release();
        }
    }
}
