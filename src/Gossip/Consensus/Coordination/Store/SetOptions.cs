namespace Gossip;

/// <summary>The conditions for writing a store entry, and the entry's lifetime. The write happens only if all conditions hold.</summary>
/// <example>
/// <code>
/// await node.Store.SetAsync("owner", "me", new() { IfAbsent = true, TimeToLive = TimeSpan.FromMinutes(5) });
/// </code>
/// </example>
public sealed record SetOptions
{
    /// <summary>Whether to write only if the entry does not exist. Default: false.</summary>
    public bool IfAbsent { get; init; }

    /// <summary>Writes only if the entry still has this <see cref="StoreEntry.Version"/>. Default: null.</summary>
    public long? IfVersion { get; init; }

    /// <summary>
    /// Writes only if this lock is still held; otherwise the write throws a <see cref="LockLostException"/>. The store checks the lock at the moment of the
    /// write, so even a node that was paused cannot write after losing the lock. Default: null.
    /// </summary>
    public GossipLock? While { get; init; }

    /// <summary>
    /// Removes the entry after this time, unless it is written again first. The time must be more than zero and at most 100 years. The entry may expire
    /// slightly late, but never early. Default: null (no expiry).
    /// </summary>
    public TimeSpan? TimeToLive { get; init; }

    /// <summary>Removes the entry when this lock is released or lost, including when the holder crashes. Default: null (not bound to a lock).</summary>
    public GossipLock? BoundTo { get; init; }
}
