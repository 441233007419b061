namespace Orleans.Clustering.Gossip;

/// <summary>
/// Decides when a client whose calls for a <see cref="MembershipCopy"/> fail reads the database instead. Orleans' rejections and a filter's refusals can both
/// have any type, so it counts failures. Not thread-safe.
/// </summary>
internal sealed class DatabaseFallbackRule(TimeProvider time)
{
    /// <summary>One failed gateway must not send all clients to the database.</summary>
    private const int Tolerated = 2;

    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    private int _inARow;
    private long _readAt;
    private TimeSpan _pause;

    public void OnCopy()
    {
        _inARow = 0;
        OnSettled();
    }

    /// <summary>Records that the client has nothing to ask. The next change of the cluster then begins with short pauses again.</summary>
    public void OnSettled() => _pause = TimeSpan.Zero;

    /// <summary>Counts a question that got no copy. Returns whether to read the table now.</summary>
    public bool OnFailure()
    {
        _inARow++;
        if (_inARow <= Tolerated || time.GetElapsedTime(_readAt) < _pause)
        {
            return false;
        }

        _readAt = time.GetTimestamp();
        _pause = TimeSpan.FromTicks(Math.Clamp(2 * _pause.Ticks, FirstPause.Ticks, LongestPause.Ticks));
        return true;
    }
}
