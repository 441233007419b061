namespace Gossip;

/// <summary>Work that a schedule starts on one node of the cluster. Each occurrence gets a new object, from a new service scope.</summary>
public interface IScheduledJob
{
    /// <summary>Does the work of one occurrence. If it throws, the error is logged, and the occurrence is not repeated.</summary>
    /// <param name="occurrence">The time that is due, and the fencing token.</param>
    /// <param name="cancellationToken">Cancelled when the node stops, or is partitioned from the others.</param>
    /// <returns>A task that completes with the work. The next occurrence waits for it.</returns>
    Task RunAsync(Occurrence occurrence, CancellationToken cancellationToken);
}

/// <summary>One time at which a schedule is due.</summary>
/// <param name="Time">That time, in the schedule's time zone. The job may start later.</param>
/// <param name="Token">
/// The fencing token, which rises with each occurrence. Write it with your data, and refuse writes with a lower one. That stops a node which was paused
/// during an earlier occurrence.
/// </param>
/// <param name="Leadership">The schedule's lock, for writes to the store with <see cref="SetOptions.While"/>. Do not release it.</param>
public sealed record Occurrence(DateTimeOffset Time, long Token, GossipLock Leadership);
