using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Time-based work on a register's state, such as expiring leases. The coordinator (the node that proposes changes) does it. The register that holds the
/// cluster's table needs no such work.
/// </summary>
/// <remarks>
/// Implementations are pure (no I/O or clocks). They only queue their messages, which their owner sends after each call to the Paxos engine.
/// </remarks>
internal interface IRegisterMaintenance
{
    /// <summary>The time at which <see cref="OnTick"/> is next due, while this node is the coordinator.</summary>
    Instant NextDeadline { get; }

    /// <summary>
    /// Called when this node becomes the coordinator. At that point a majority has promised this node's ballot, so a new round with an earlier coordinator's
    /// ballot cannot succeed. <see cref="OnChangeReceived"/> is then called again for each waiting change.
    /// </summary>
    /// <param name="now">The time.</param>
    /// <param name="metadata">The metadata of the latest round, or null if it is not known.</param>
    void OnBecameCoordinator(Instant now, RoundMetadata? metadata);

    /// <summary>Called when another coordinator has replaced this one, so that no large state stays in memory.</summary>
    void OnReplaced()
    {
    }

    /// <summary>Creates the body of the <see cref="RoundMetadata"/> for the round that is starting, or returns an empty buffer.</summary>
    ReadOnlyMemory<byte> CreateRoundMetadata(Instant now);

    /// <summary>Does the work that is due at the given time.</summary>
    void OnTick(Instant now);

    /// <summary>Whether a change overtakes the waiting ones, and is admitted when the queue is full. Only small changes may be urgent.</summary>
    bool IsUrgent(Change change);

    /// <summary>Called when a client's change arrives, before the change is evaluated.</summary>
    void OnChangeReceived(Instant now, Change change);

    /// <summary>
    /// Gets a change to apply first in the round that is about to start, or an empty buffer if none is due. The change is decided in that round or not at
    /// all, so another coordinator never applies it again.
    /// </summary>
    ReadOnlyMemory<byte> GetDueChange(Instant now, IRegisterState state);

    /// <summary>Called when a majority has accepted a round that this node proposed.</summary>
    void OnChosen(Instant now, IRegisterState state);

    /// <summary>
    /// Gets how long a voter may go without seeing a round before it must check that there is still a coordinator. Returns null if the state needs no
    /// coordinator.
    /// </summary>
    TimeSpan? CoordinatorTimeout(IRegisterState state);
}
