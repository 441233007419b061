namespace Gossip.Hosting;

/// <summary>The options that the Orleans provider adds to those of a node. It reads them itself, also from the section <c>Gossip</c>.</summary>
internal static class SiloOptionKeys
{
    public static readonly IReadOnlyList<string> All = ["InitializationTimeout", "DeathVotes", "StopWithoutMajorityAfter", "GrainConnections"];
}
