namespace Gossip.Silos;

/// <summary>Decides the state of a silo. Pure. The rows are those of "Which silo serves" in ARCHITECTURE.md.</summary>
internal static class SiloStateRule
{
    /// <param name="announced">The state that the silo itself has announced: see <see cref="ServingAnnouncer"/>.</param>
    /// <param name="inOrleans">The state in this node's copy of Orleans' membership, or null if that does not list the silo.</param>
    public static SiloState Decide(SiloState announced, MessageHostState? inOrleans) => (announced, inOrleans) switch
    {
        (SiloState.Stopping, _) => SiloState.Stopping,
        (_, MessageHostState.Stopping) => SiloState.Stopping,
        (_, MessageHostState.Dead) => SiloState.Gone,
        (_, MessageHostState.Active) => SiloState.Serving,
        _ => announced,
    };
}
