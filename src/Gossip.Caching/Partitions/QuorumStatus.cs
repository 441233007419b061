namespace Gossip.Caching;

/// <summary>Why some members may go on without the rest, or may not: the rows of "Splits" in docs/internals/feature-internals.md, in order.</summary>
internal enum QuorumStatus
{
    Majority,
    Minority,
    RestIsRunning,
    RestMayHaveGoneOn,
    Waiting,
    RestIsSilent,
}
