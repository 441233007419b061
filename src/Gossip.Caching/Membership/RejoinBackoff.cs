namespace Gossip.Caching;

/// <summary>Delays the return of a former member. Each return moves partitions, so a node that is expelled repeatedly waits ever longer.</summary>
internal sealed class RejoinBackoff
{
    private static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan ResetAfter = TimeSpan.FromMinutes(10);

    private TimeSpan _delay;
    private TimeSpan _end;

    public bool IsActive(TimeSpan now) => now < _end;

    public void OnExpelled(TimeSpan now)
    {
        _delay = NextDelay(now);
        _end = now + _delay;
    }

    /// <summary>Keeps the partitions in place while <see cref="SplitMerger"/> runs. Only their present owners know what the other side wrote.</summary>
    public void OnMerged(TimeSpan now) => _end = now + FirstDelay;

    private TimeSpan NextDelay(TimeSpan now)
    {
        if (_delay == TimeSpan.Zero || now - _end > ResetAfter)
        {
            return FirstDelay;
        }

        var doubled = 2 * _delay;
        return doubled < MaxDelay ? doubled : MaxDelay;
    }
}
