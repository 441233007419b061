namespace Gossip.Primitives;

/// <summary>A token bucket that starts full. Not thread-safe: see <see cref="Throttle"/>.</summary>
/// <param name="burst">The most tokens that the bucket holds.</param>
/// <param name="perPeriod">The tokens that are added in each period.</param>
/// <param name="period">The period.</param>
/// <param name="isGradual">Whether tokens are added all the time. Otherwise, none is added until a whole period has passed.</param>
internal sealed class RateLimiter(int burst, int perPeriod, TimeSpan period, bool isGradual)
{
    private double _tokens = burst;
    private Instant? _refilledAt;

    /// <summary>Creates a limit of <paramref name="count"/> tokens in each period. A period begins with the first use after the previous period.</summary>
    public static RateLimiter FixedWindow(int count, TimeSpan period) => new(count, count, period, isGradual: false);

    /// <summary>Whether <see cref="TryTake"/> would succeed.</summary>
    public bool Has(int tokens, Instant now)
    {
        var elapsed = now - (_refilledAt ??= now);
        if (isGradual || elapsed >= period)
        {
            _tokens = Math.Min(burst, _tokens + (elapsed / period * perPeriod));
            _refilledAt = now;
        }

        return tokens <= _tokens;
    }

    /// <summary>Takes all of the tokens, or none.</summary>
    public bool TryTake(int tokens, Instant now)
    {
        var isTaken = Has(tokens, now);
        _tokens -= isTaken ? tokens : 0;
        return isTaken;
    }
}

/// <summary>Limits an action that other hosts can trigger at any rate, such as a log message, to a number of times in each period. Thread-safe.</summary>
internal sealed class Throttle(TimeProvider time, TimeSpan period, int count = 1)
{
    private readonly Lock _gate = new();
    private readonly RateLimiter _limiter = RateLimiter.FixedWindow(count, period);

    public bool TryAcquire()
    {
        lock (_gate)
        {
            return _limiter.TryTake(1, time.GetInstant());
        }
    }
}
