namespace Gossip;

/// <summary>Reports that this node acquired a lock, or became the leader of an election.</summary>
/// <param name="Name">The name of the lock or the election.</param>
/// <param name="Token">The fencing token.</param>
/// <param name="Waited">The time from the request until the node acquired the lock.</param>
public sealed record LockAcquired(string Name, long Token, TimeSpan Waited) : NodeEvent;

/// <summary>Reports that this node released or lost a lock.</summary>
/// <param name="Name">The name of the lock or the election.</param>
/// <param name="Token">The fencing token.</param>
/// <param name="IsLost">
/// Whether the lock was lost rather than released: either no majority of the voters confirmed its renewal in time, or the node stopped.
/// </param>
public sealed record LockEnded(string Name, long Token, bool IsLost) : NodeEvent;
