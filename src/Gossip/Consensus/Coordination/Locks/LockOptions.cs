namespace Gossip;

/// <summary>The sharing rules of a lock. Default: one holder at a time.</summary>
public sealed record LockOptions
{
    /// <summary>The largest value of <see cref="Permits"/>: 65 536.</summary>
    public const int MaxPermits = Coordination.CoordinationLimits.MaxPermits;

    /// <summary>
    /// How many non-shared requests can hold the lock at the same time, as in a semaphore. All nodes must use the same number for a given lock. Range: 1 to
    /// <see cref="MaxPermits"/>. Default: 1.
    /// </summary>
    public int Permits { get; init; } = 1;

    /// <summary>
    /// Whether other shared requests may hold the lock at the same time, as readers of a reader-writer lock do. Non-shared requests are like writers: they
    /// never hold the lock together with shared requests. <c>Permits</c> limits only the non-shared holders. Default: false.
    /// </summary>
    public bool Shared { get; init; }

    internal static Coordination.LockSharing TermsOf(LockOptions? options)
    {
        options ??= new LockOptions();
        return options.Permits is > 0 and <= MaxPermits
            ? new Coordination.LockSharing(options.Permits, options.Shared)
            : throw new CoordinationLimitException("LockOptions.Permits", options.Permits, MaxPermits, "The minimum is 1. Use a number from 1 to the limit.");
    }
}
