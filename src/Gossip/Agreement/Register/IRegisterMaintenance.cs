namespace Gossip.Agreement;

/// <summary>
/// Maintains a register's state at the coordinator, for example by measuring the time of leases. The table needs no maintenance. Pure; its owner carries out
/// its messages after each call of the engine.
/// </summary>
internal interface IRegisterMaintenance
{
    /// <summary>The time of its next check while this node is the coordinator.</summary>
    long NextDeadline { get; }

    /// <summary>
    /// Starts when this node becomes the coordinator. A majority has promised this node's ballot, and did so after all rounds of earlier coordinators.
    /// </summary>
    void Begin(long now);

    /// <summary>Checks the time.</summary>
    void OnTick(long now);

    /// <summary>Handles a change that arrived, and is evaluated later.</summary>
    void Receive(long now, Change change);

    /// <summary>
    /// Gets the change that is evaluated first in the starting round. Empty for none. It is decided in that round or never, so no other coordinator
    /// applies it.
    /// </summary>
    ReadOnlyMemory<byte> Due(long now, IRegisterState state);

    /// <summary>Handles a chosen round of this node.</summary>
    void OnChosen(long now, IRegisterState state);

    /// <summary>
    /// The longest time without a round, after which a voter must check that there is a coordinator. Null when the state needs none.
    /// </summary>
    TimeSpan? CoordinatorTimeout(IRegisterState state);
}
