using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>
/// The output of a <see cref="LockClient"/>: operations to send, and results to report to callers. After each call to the agent, its owner processes the lists
/// and clears them.
/// </summary>
internal sealed class LockOutbox
{
    /// <summary>
    /// Operations to send, each with a ticket (its local id) and a deadline. Pass each result, with its ticket, to <see cref="LockClient.OnResult"/>.
    /// </summary>
    public List<(Ticket Ticket, CoordinationChange Change, Instant Deadline)> Changes { get; } = [];

    /// <summary>Status changes of lock requests, to report to the callers that made them.</summary>
    public List<LockUpdate> Updates { get; } = [];

    /// <summary>The results of <see cref="LockClient.Confirm"/>: for each call, whether a renewal of the lease confirmed that the lock is held.</summary>
    public List<(Ticket Ticket, bool IsConfirmed)> Confirmed { get; } = [];

    public void Clear()
    {
        Changes.Clear();
        Updates.Clear();
        Confirmed.Clear();
    }
}

/// <summary>A status change of a lock request.</summary>
/// <param name="Request">The number of the request.</param>
/// <param name="Kind">The kind of change.</param>
/// <param name="Token">The fencing token, if the lock was granted.</param>
/// <param name="Outcome">For a refusal, the reason.</param>
/// <param name="Number">For a refusal, the <see cref="CoordinationResult.Number"/> that explains it.</param>
internal readonly record struct LockUpdate(long Request, LockUpdateKind Kind, long Token = 0, CoordinationOutcome Outcome = default, long Number = 0);

internal enum LockUpdateKind
{
    /// <summary>This node holds the lock.</summary>
    Granted,

    /// <summary>The request failed: the lock is not free, a limit is reached, or other requests specify a different number of permits.</summary>
    Refused,

    /// <summary>No majority answered before the deadline.</summary>
    TimedOut,

    /// <summary>The lock is lost: the lease was not renewed in time, or was closed.</summary>
    Lost,
}
